package pagepool

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"
)

func TestMain(m *testing.M) {
	if err := Install(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// fill writes a database whose pages all stay in the cache, and checks it.
func fill(path string, pageCount int) error {
	conn, err := sqlite.OpenConn(path, sqlite.OpenCreate|sqlite.OpenReadWrite)
	if err != nil {
		return err
	}
	defer conn.Close()
	err = sqlitex.ExecuteScript(conn, fmt.Sprintf(`PRAGMA cache_size = 100000; CREATE TABLE t (n, text);
		WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < %d)
		INSERT INTO t SELECT n, printf('%%03000d', n) FROM c;`, pageCount), nil)
	if err != nil {
		return err
	}
	intact, err := sqlitex.ResultInt(conn.Prep("SELECT count(*) FROM t WHERE text = printf('%03000d', n)"))
	if err == nil && intact != pageCount {
		err = fmt.Errorf("%d of %d rows are intact", intact, pageCount)
	}
	return err
}

// TestCaches has connections that together need more pages than the pool has. Afterwards, all slots are free again.
func TestCaches(t *testing.T) { //nolint:paralleltest // it counts the slots of the process
	dir := t.TempDir()
	var users sync.WaitGroup
	for i, pageCount := range []int{slots + 100, 500, 500} {
		users.Go(func() {
			if err := fill(filepath.Join(dir, fmt.Sprint(i)), pageCount); err != nil {
				t.Error(err)
			}
		})
	}
	users.Wait()
	if pages.unused != pages.end {
		t.Errorf("SQLite has used only %d slots: do its pages fit?", (pages.unused-pages.start)/slotSize)
	}
	taken := map[uintptr]bool{}
	for slot := pages.take(); slot != 0 && !taken[slot]; slot = pages.take() {
		taken[slot] = true
	}
	for slot := range taken {
		pages.put(slot)
	}
	if len(taken) != slots {
		t.Errorf("%d of %d slots are free", len(taken), slots)
	}
	if err := Install(); err == nil {
		t.Error("the allocator was replaced after SQLite had used it")
	}
}

func TestResizeKeepsContent(t *testing.T) { //nolint:paralleltest // as above
	tls := libc.NewTLS()
	defer tls.Close()
	for _, size := range []int32{100, pageSize + 8, 3 * pageSize} {
		address := sqlite3.Xsqlite3_malloc(tls, pageSize)
		if !pages.has(address) {
			t.Fatal("a page is not from the pool")
		}
		want := bytes.Repeat([]byte{byte(size), 1}, pageSize/2)
		copy(libc.GoBytes(address, pageSize), want)
		address = sqlite3.Xsqlite3_realloc(tls, address, size)
		kept := int(min(size, pageSize))
		if !bytes.Equal(libc.GoBytes(address, kept), want[:kept]) || sqlite3.Xsqlite3_msize(tls, address) < uint64(size) {
			t.Errorf("size %d: the content or the size is wrong", size)
		}
		sqlite3.Xsqlite3_free(tls, address)
	}
}
