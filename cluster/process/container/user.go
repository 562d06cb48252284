package container

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/stdlib/each"
)

type identity struct {
	UID, GID int
	Groups   []int
}

// accounts are the lines of /etc/passwd or /etc/group.
type accounts [][]string

// The fields of a line.
const (
	nameField    = 0
	idField      = 2
	groupField   = 3 // of a user
	membersField = 3 // of a group
	homeField    = 5
)

func readAccounts(root, file string) (all accounts) {
	path, _ := nodepath.InRoot(root, file) // an image needs no accounts
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	text, _ := os.ReadFile(path)
	for line := range strings.Lines(string(text)) {
		all = append(all, strings.Split(strings.TrimSpace(line)+":::::", ":"))
	}
	return all
}

// find looks up a name or a number. A number needs no account.
func (a accounts) find(name string) (id int, line []string, ok bool) {
	line = []string{idField: name, homeField: ""}
	if i := slices.IndexFunc(a, func(line []string) bool { return line[nameField] == name || line[idField] == name }); i >= 0 {
		line = a[i]
	}
	number, err := strconv.ParseUint(line[idField], 10, 32)
	return int(number), line, err == nil || name == "root"
}

// findUser looks up the user and the groups of a container in its own files.
func (s Spec) findUser(root string) (user identity, home string, err error) {
	name, group, _ := strings.Cut(s.User, ":")
	uid, account, ok := readAccounts(root, "/etc/passwd").find(cmp.Or(name, "0"))
	if !ok {
		return user, "", fmt.Errorf("the image has no user %q: give one from its /etc/passwd, or a number", name)
	}
	groups, wanted := readAccounts(root, "/etc/group"), append([]string{cmp.Or(group, account[groupField], "0")}, s.Groups...)
	for _, line := range groups {
		if group == "" && account[nameField] != "" && slices.Contains(strings.Split(line[membersField], ","), account[nameField]) {
			wanted = append(wanted, line[idField])
		}
	}
	for _, name := range wanted {
		gid, _, ok := groups.find(name)
		if !ok {
			return user, "", fmt.Errorf("the image has no group %q: give one from its /etc/group, or a number", name)
		}
		user.Groups = each.AppendNew(user.Groups, gid)
	}
	user.UID, user.GID = uid, user.Groups[0]
	return user, cmp.Or(account[homeField], "/"), nil
}
