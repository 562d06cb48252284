package subid

import (
	"bytes"
	"encoding/gob"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// ownersFile has the Owners of an image. It is no JSON, because the names of files need not be UTF-8.
const ownersFile = "owners.gob"

// CapabilitiesAttribute is the extended attribute with the capabilities of a program.
const CapabilitiesAttribute = "security.capability"

// Owner holds the attributes of a file that only root can set, and its mode, which a change of the owner alters.
type Owner struct {
	UID, GID     int
	Mode         fs.FileMode
	Capabilities string
}

// Apply sets the attributes. It leaves out the ids and capabilities that a user namespace lacks.
func (o Owner) Apply(path string) error {
	if err := os.Lchown(path, o.UID, o.GID); err != nil && !errors.Is(err, unix.EINVAL) {
		return err
	}
	if o.Mode.Type() == fs.ModeSymlink {
		return nil
	}
	if o.Capabilities != "" {
		_ = unix.Lsetxattr(path, CapabilitiesAttribute, []byte(o.Capabilities), 0) // not every file system has them
	}
	return os.Chmod(path, o.Mode)
}

// Owners has the attributes that an ordinary user could not set while unpacking an image, by absolute path.
type Owners map[string]Owner

// Store writes them into the folder of their image, for a Loan. That folder may be renamed afterwards.
func (all Owners) Store(image string) error {
	relative := Owners{}
	for path, o := range all {
		name, err := filepath.Rel(image, path)
		if err != nil {
			return err
		}
		if o != (Owner{Mode: o.Mode}) { // the user is root of the sandbox
			relative[name] = o
		}
	}
	var content bytes.Buffer
	if err := gob.NewEncoder(&content).Encode(relative); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(image, ownersFile), content.Bytes(), 0o600)
}

func loadOwners(image string) (Owners, error) {
	content, err := os.ReadFile(filepath.Join(image, ownersFile))
	if err != nil {
		return nil, err
	}
	var relative Owners
	err = gob.NewDecoder(bytes.NewReader(content)).Decode(&relative)
	all := Owners{}
	for name, o := range relative {
		all[filepath.Join(image, name)] = o
	}
	return all, err
}
