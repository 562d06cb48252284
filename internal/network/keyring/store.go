package keyring

import (
	"errors"
	"os"
	"path/filepath"
	"sync"

	"chaosctl/internal/files/memfile"
)

// InFolder returns a store whose files every user can read, whatever the umask is: servers may drop root.
func InFolder(dir string) Store {
	var mu sync.Mutex
	return func(name string, content []byte) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
		return path, errors.Join(os.MkdirAll(dir, 0o755), os.Chmod(dir, 0o755), os.WriteFile(path, content, 0o600), os.Chmod(path, 0o644))
	}
}

// Memory has files that end with this process. Only the processes of this user and root can open them. Its zero value is ready.
type Memory struct {
	mu    sync.Mutex // guards files
	files map[string]*os.File
}

// Store is a Store.
func (m *Memory) Store(name string, content []byte) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.files == nil {
		m.files = map[string]*os.File{}
	}
	if m.files[name] == nil {
		file, err := memfile.New(name, string(content))
		if err != nil {
			return "", err
		}
		m.files[name] = file
	}
	return m.files[name].Name(), nil
}

// Close removes the files.
func (m *Memory) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, file := range m.files {
		_ = file.Close() // it is in memory
	}
	clear(m.files)
}
