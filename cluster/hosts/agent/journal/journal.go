// Package journal keeps on a host's disk how to undo the faults of a session, so that another process can heal them.
package journal

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

const (
	ownerFile  = "owner.json"
	undoSuffix = ".undo"
)

// Host identifies a running system. Containers may share their files, but not their network.
type Host struct {
	Boot    string `json:"boot"`
	Network string `json:"network"`
}

// ThisHost returns the host of the calling process.
func ThisHost() Host {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	network, _ := os.Readlink("/proc/thread-self/ns/net") // a goroutine may have left the main thread in another one
	return Host{strings.TrimSpace(string(boot)), strings.Trim(network, "net:[]")}
}

// Owner describes the session of a journal.
type Owner struct {
	Host   Host       `json:"host"`
	Agent  procs.ID   `json:"agent"`
	Family procs.Mark `json:"family"` // of the processes that end with it
}

// Journal is the folder of one session. All other files in it end with the session too. It is safe for concurrent use.
type Journal struct {
	Owner
	Dir string
	// Lock is the open folder. While a process holds it, the session is not abandoned.
	Lock *os.File

	last atomic.Int64
}

// Create returns the locked journal of a new session of this process.
func Create(parent string) (*Journal, error) {
	var name [4]byte
	_, _ = rand.Read(name[:]) // never fails
	self, _ := procs.Identify(os.Getpid())
	j := &Journal{Owner: Owner{ThisHost(), self, procs.NewFamily()}, Dir: filepath.Join(parent, hex.EncodeToString(name[:]))}
	err := os.MkdirAll(j.Dir, 0o711) // nodes may run as another user
	if err == nil {
		j.Lock, err = os.Open(j.Dir)
	}
	if err == nil && !j.TryLock() {
		err = errors.New("it is locked")
	}
	if err == nil {
		err = j.write(ownerFile, j.Owner, false)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create the journal: %w", err), os.RemoveAll(j.Dir))
	}
	return j, nil
}

// Open returns the journal in a folder, without locking it.
func Open(dir string) (*Journal, error) {
	j := &Journal{Dir: dir}
	err := read(filepath.Join(dir, ownerFile), &j.Owner)
	if err == nil {
		j.Lock, err = os.Open(dir)
	}
	return j, err
}

// All returns the journals of this host, also those from before its last start. The caller closes their locks.
func All(parent string) []*Journal {
	here := ThisHost()
	entries, _ := os.ReadDir(parent) // there may never have been a session
	var all []*Journal
	for _, entry := range entries {
		j, err := Open(filepath.Join(parent, entry.Name()))
		switch {
		case err != nil: // it is being created or removed
		case j.Host == here || j.Host.Boot != here.Boot:
			all = append(all, j)
		default:
			_ = j.Lock.Close()
		}
	}
	return all
}

// Name returns eight hexadecimal digits.
func (j *Journal) Name() string { return filepath.Base(j.Dir) }

// TryLock reports whether no other process holds the journal.
func (j *Journal) TryLock() bool {
	return unix.Flock(int(j.Lock.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil
}

func read(path string, value any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}

// write replaces a file as a whole.
func (j *Journal) write(name string, value any, durable bool) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	path := filepath.Join(j.Dir, name)
	if err := errors.Join(os.WriteFile(path+".new", text, 0o600), os.Rename(path+".new", path)); err != nil || !durable {
		return err
	}
	for _, path := range []string{path, filepath.Join(j.Dir, ownerFile), j.Dir, filepath.Dir(j.Dir)} {
		file, err := os.Open(path)
		if err == nil {
			err = errors.Join(file.Sync(), file.Close())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Add returns the name of a new entry. Only commands are synced, because signals and chains end with the kernel.
func (j *Journal) Add(u Undo) (string, error) {
	name := fmt.Sprintf("%09d%s", j.last.Add(1), undoSuffix)
	if err := j.write(name, u, u.Command != nil); err != nil {
		return "", fmt.Errorf("write the journal: %w", err)
	}
	return name, nil
}

// Forget removes an entry. It can be called again.
func (j *Journal) Forget(name string) error { return os.RemoveAll(filepath.Join(j.Dir, name)) }

// Heal kills the processes of the session, applies all entries and removes the folder. It says what it has done. Entries that fail
// stay for another attempt.
func (j *Journal) Heal(start func(*exec.Cmd) error) (done []string, err error) {
	isSameBoot := j.Host.Boot == ThisHost().Boot
	var errs, dropped []error
	if isSameBoot { // first, because one of them may be injecting a fault
		killed, err := j.Family.KillFamily()
		if errs = append(errs, err); killed > 0 {
			done = append(done, fmt.Sprintf("end the processes that chaosctl has started (%d)", killed))
		}
	}
	var mu sync.Mutex // guards the results
	apply := func(e entry) {
		differed, err := e.apply(isSameBoot, start)
		mu.Lock()
		defer mu.Unlock()
		if differed && err == nil {
			done = append(done, e.What)
		}
		if err == nil || e.Once {
			dropped, err = append(dropped, err), j.Forget(e.name)
		}
		errs = append(errs, err)
	}
	byNode := map[string][]entry{}
	for _, e := range j.entries() {
		if e.Service == nil {
			apply(e)
		} else {
			byNode[e.What] = append(byNode[e.What], e)
		}
	}
	var nodes sync.WaitGroup // they may need each other to become ready
	for _, entries := range byNode {
		nodes.Go(func() {
			for _, e := range entries {
				apply(e)
			}
		})
	}
	nodes.Wait()
	if err = errors.Join(errs...); err == nil {
		err = os.RemoveAll(j.Dir)
	}
	return done, errors.Join(append(dropped, err)...)
}

type entry struct {
	Undo
	name string
}

func (e entry) apply(isSameBoot bool, start func(*exec.Cmd) error) (differed bool, _ error) {
	switch {
	case isSameBoot:
	case e.Command == nil:
		return false, nil
	case e.Service != nil:
		e.Processes = nil
		e.Service.ForgetProcesses()
	}
	return e.Apply(start)
}

// entries returns the newest first, but commands last: they may be slow, and may need the network.
func (j *Journal) entries() []entry {
	files, _ := os.ReadDir(j.Dir) // another process may have healed it
	var entries []entry
	for _, file := range slices.Backward(files) {
		e := entry{name: file.Name()}
		if strings.HasSuffix(e.name, undoSuffix) && read(filepath.Join(j.Dir, e.name), &e.Undo) == nil { // a restart may empty those that were not synced
			entries = append(entries, e)
		}
	}
	rank := func(e entry) int {
		if e.Command != nil {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(rank(a), rank(b)) })
	return entries
}

// Pending says what the entries would do.
func (j *Journal) Pending() []string {
	return each.Map(j.entries(), func(e entry) string { return e.What })
}
