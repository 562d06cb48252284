package custom

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// findUser looks up a name or a number. A number needs no account.
func findUser(name string) (account string, ids *syscall.Credential, err error) {
	found, err := user.Lookup(name)
	if number, notNumber := strconv.ParseUint(name, 10, 32); err != nil && notNumber == nil {
		if found, err = user.LookupId(name); err != nil {
			return name, &syscall.Credential{Uid: uint32(number), Gid: uint32(number)}, nil //nolint:nilerr // a number needs no account
		}
	}
	if err != nil {
		return "", nil, fmt.Errorf("this host has no user %q: install the package of the service, or use nobody", name)
	}
	uid, uidErr := strconv.ParseUint(found.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(found.Gid, 10, 32)
	ids = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	groups, _ := found.GroupIds() // the primary group may be enough
	for _, group := range groups {
		if id, err := strconv.ParseUint(group, 10, 32); err == nil {
			ids.Groups = append(ids.Groups, uint32(id))
		}
	}
	return found.Username, ids, errors.Join(uidErr, gidErr)
}

// isOpenToAll reports whether every user can enter a folder.
func isOpenToAll(dir string) bool {
	for {
		if info, err := os.Stat(dir); err != nil || info.Mode()&0o001 == 0 {
			return false
		}
		if dir == filepath.Dir(dir) {
			return true
		}
		dir = filepath.Dir(dir)
	}
}
