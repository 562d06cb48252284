package subid

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"
)

// Files in the folder of an image.
const (
	useLock   = "use.lock"   // each loan shares it
	lendLock  = "lend.lock"  // one loan at a time changes owners
	filesLent = "files-lent" // exists once the files have their owners, which they keep
)

// Loan lists the folders whose content may belong to subordinate ids while a sandbox runs. Afterwards, rm -rf can remove them.
type Loan struct {
	Images  []string // unpacked, with stored Owners
	DataDir string   // the containers write below it; empty if their files end with the sandbox
}

// Begin gives the files of the images their owners. It needs a process with the Mapping. Call end after the sandbox, also after an error.
func (l Loan) Begin() (end func() error, err error) {
	var images []*lentImage
	for _, dir := range l.Images {
		image := &lentImage{dir: dir, use: flock.New(filepath.Join(dir, useLock))}
		images = append(images, image)
		err = cmp.Or(err, image.lend())
	}
	return func() error {
		errs := []error{reclaimTree(l.DataDir)}
		for _, image := range images {
			errs = append(errs, image.reclaim())
		}
		return errors.Join(errs...)
	}, err
}

type lentImage struct {
	dir     string
	use     *flock.Flock
	folders []string // that have got an owner
}

func (i *lentImage) lend() error {
	turn := flock.New(filepath.Join(i.dir, lendLock))
	defer turn.Close() //nolint:errcheck // nothing is written
	if err := cmp.Or(i.use.RLock(), turn.Lock()); err != nil {
		return err
	}
	owners, err := loadOwners(i.dir)
	if err != nil {
		return err
	}
	_, err = os.Stat(filepath.Join(i.dir, filesLent))
	areFilesLent := err == nil
	for path, owner := range owners {
		if owner.Mode.IsDir() {
			i.folders = append(i.folders, path)
		} else if areFilesLent {
			continue
		}
		if err := owner.Apply(path); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(i.dir, filesLent), nil, 0o600)
}

// reclaim returns the folders to the user, unless another sandbox uses the image.
func (i *lentImage) reclaim() error {
	if err := i.use.Unlock(); err != nil {
		return err
	}
	isLast, err := i.use.TryLock()
	if !isLast {
		return ignoreMissing(err)
	}
	for _, path := range i.folders {
		err = cmp.Or(err, reclaimFile(path, true))
	}
	return cmp.Or(err, i.use.Unlock())
}

func reclaimTree(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return ignoreMissing(err)
		}
		return reclaimFile(path, entry.IsDir())
	})
}

func reclaimFile(path string, isDir bool) error {
	err := os.Lchown(path, 0, 0)
	if err == nil && isDir {
		err = os.Chmod(path, 0o700)
	}
	return ignoreMissing(err)
}

// ignoreMissing allows for a user who removes the files meanwhile.
func ignoreMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}
