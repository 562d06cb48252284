package symbols

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// The go command strips the executables of tests.
func TestReadsStrippedGo(t *testing.T) {
	table, err := Read("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	want := Table{{"chaosctl/internal/linux/symbols.Read", uint64(reflect.ValueOf(Read).Pointer()), true}}
	if got, err := table.Find("symbols.Read"); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	if got, err := table.Find("runtime.main"); err != nil || got[0].IsOwn {
		t.Errorf("got %v, %v; want a function that is not the program's own", got, err)
	}
}

func TestRefusesATruncatedProgram(t *testing.T) {
	data, _ := os.ReadFile("/proc/self/exe")
	for _, size := range []int{0, 10, 10000} {
		path := filepath.Join(t.TempDir(), "program")
		os.WriteFile(path, data[:size], 0o600)
		if _, err := Read(path); err == nil {
			t.Errorf("%d bytes: no error", size)
		}
	}
}

func TestOrganisation(t *testing.T) {
	for function, want := range map[string]string{
		"go.example.io/db/v3/wal.(*Log).Cut": "go.example.io",
		"github.com/acme/db.Open.func1":      "github.com/acme",
		"slices.Sort[github.com/acme/db.ID]": "slices",
	} {
		if got := organisation(packageOf(function)); got != want {
			t.Errorf("%s: got %s, want %s", function, got, want)
		}
	}
}

func TestFind(t *testing.T) {
	var table Table
	for _, symbol := range []string{
		"example.com/kv.(*Store).Put", "example.com/kv.(*Cache[go.shape.int]).Put", "flush_log.isra.0", "_ZN2db3Log6appendEi", "_ZN2db3Log6appendEv",
		"_ZN2kv3wal6rotate17h1b2c3d4e5f607182E", "<kv::Disk<T> as kv::Storage<T>>::save",
	} {
		table = append(table, Function{Name: demangled(symbol)})
	}
	for name, want := range map[string]string{
		"Store.Put":           "example.com/kv.(*Store).Put",
		"(*Store).Put":        "example.com/kv.(*Store).Put",
		"kv.Cache.Put":        "example.com/kv.(*Cache[",
		"flush_log":           "flush_log",
		"Log::append(int)":    "db::Log::append",
		"_ZN2db3Log6appendEv": "db::Log::append",
		"wal::rotate":         "kv::wal::rotate",
		"Disk::save":          "<kv::Disk",
		"Put":                 "is the end of several names (did you mean",
		"log":                 "is not in the program",
		"*":                   "is not in the program",
		"Store.Pot":           "is not in the program, or was inlined (did you mean example.com/kv.(*Store).Put or",
	} {
		found, err := table.Find(name)
		if err != nil {
			found = Table{{Name: err.Error()}}
		}
		if !strings.HasPrefix(found[0].Name, want) {
			t.Errorf("%s: got %q, want %q", name, found[0].Name, want)
		}
	}
}
