package hostlab

import (
	"cmp"
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/stdlib/joined"
)

// export returns a command of this host for that of the node. It sends the files that the command needs.
func (n *node) export(ctx context.Context, cmd *exec.Cmd) (c agent.Command, err error) {
	if err := joined.Map(cmd.Err, withoutNotFound); err != nil {
		return c, err
	}
	if err := n.push(ctx); err != nil {
		return c, err
	}
	if cmd.Stdin != nil {
		if c.Stdin, err = io.ReadAll(cmd.Stdin); err != nil {
			return c, err
		}
	}
	c.Args, c.Env, c.Dir, c.User = slices.Clone(cmd.Args), slices.Clone(cmd.Env), cmp.Or(cmd.Dir, n.config.Dir), userOf(cmd)
	if len(c.Args) == 0 {
		c.Args = []string{cmd.Path}
	}
	if n.group != 0 {
		c.Groups = []uint32{n.group}
	}
	c.Groups = append(c.Groups, nodesGroup)
	texts := []*string{&c.Dir}
	for i := range c.Args[1:] {
		texts = append(texts, &c.Args[1+i])
	}
	for i := range c.Env {
		if c.Env[i] != "PATH="+os.Getenv("PATH") {
			texts = append(texts, &c.Env[i])
		}
	}
	for _, text := range texts {
		if *text, err = n.translate(ctx, *text); err != nil {
			return c, err
		}
	}
	c.Args[0], err = n.exportProgram(ctx, c.Args[0], cmd.Path)
	return c, err
}

// withoutNotFound drops the error that this host lacks a program.
func withoutNotFound(err error) error {
	if errors.Is(err, exec.ErrNotFound) {
		return nil
	}
	return err
}

// userOf returns a name if there is one, because the numbers of users differ between hosts.
func userOf(cmd *exec.Cmd) string {
	var id string
	switch a := cmd.SysProcAttr; {
	case a != nil && a.Credential != nil:
		id = fmt.Sprint(a.Credential.Uid)
	case a != nil && len(a.UidMappings) > 0:
		id = fmt.Sprint(a.UidMappings[0].ContainerID)
	default:
		return ""
	}
	for _, variable := range cmd.Env {
		if name, ok := strings.CutPrefix(variable, "USER="); ok {
			return name
		}
	}
	if account, err := user.LookupId(id); err == nil {
		return account.Username
	}
	return id
}

func (n *node) exportProgram(ctx context.Context, name, path string) (string, error) {
	if translated, err := n.translate(ctx, path); err != nil || translated != path {
		return translated, err
	}
	if strings.Contains(name, "/") || filepath.Base(path) != name {
		name = path
	}
	return n.lab.program(ctx, n.host, name, path)
}

// program returns the path on a host for the program with a name and, if this host has it, a path. It copies the server under test and
// the user's own builds. Tools and interpreters need their libraries, so those of the host are preferred.
func (l *hostLab) program(ctx context.Context, h *host, name, path string) (remote string, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if remote = h.programs[path]; remote != "" {
		return remote, nil
	}
	info, err := os.Stat(path)
	isHere := err == nil && filepath.IsAbs(path) && info.Mode().IsRegular()
	isTool := isPackaged(path) || !strings.Contains(name, "/")
	isTested := slices.Contains(l.options.Programs, path)
	if self, _ := os.Stat("/proc/self/exe"); isHere && os.SameFile(info, self) {
		return h.Executable, nil
	}
	if !isHere || isTool && (!isTested || !isStatic(path)) {
		if remote, err = h.Locate(ctx, name); err != nil {
			return "", err
		}
	}
	if remote == "" && !isHere {
		if !filepath.IsAbs(name) && !isTested {
			return name, nil // it may be in the directory of the node, or in the PATH of its command
		}
		return "", fmt.Errorf("host %s has no program %s, and neither has this machine: install it there", h.Name, name)
	}
	if remote == "" {
		var file filetree.File
		if file, err = l.describe(path); err == nil {
			remote, err = h.Provide(ctx, file)
		}
	}
	if err == nil {
		h.programs[path] = remote
	}
	return remote, err
}

// describe hashes a file once for all hosts.
func (l *hostLab) describe(path string) (filetree.File, error) {
	l.mu.Lock()
	if l.described[path] == nil {
		l.described[path] = sync.OnceValues(func() (filetree.File, error) { return filetree.DescribeFile(path) })
	}
	describe := l.described[path]
	l.mu.Unlock()
	return describe()
}

// isPackaged reports whether a path belongs to the operating system.
func isPackaged(path string) bool {
	return !strings.HasPrefix(path, "/usr/local/") && slices.ContainsFunc([]string{"/usr/", "/bin/", "/sbin/", "/lib/"}, func(dir string) bool {
		return strings.HasPrefix(path, dir)
	})
}

func isStatic(path string) bool {
	program, err := elf.Open(path)
	if err != nil {
		return false
	}
	defer program.Close() //nolint:errcheck // it is only read
	return !slices.ContainsFunc(program.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP })
}

// The rest of a path in a text ends at a character that separates words, options or lists.
var restOfPath = regexp.MustCompile(`^[^\s"'` + "`" + `,;:=()<>|&]*`)

// translate replaces the paths of this host in a text by those on the host of the node: the directories of nodes, this executable, the
// server under test, and the files of descriptions.
func (n *node) translate(ctx context.Context, text string) (string, error) {
	o := n.lab.options
	self, _ := os.Executable() // without it, no adapter has used it
	nodeDirs := filepath.Dir(n.config.Dir)
	known := slices.DeleteFunc(slices.Concat([]string{nodeDirs, self, "/proc/self/exe"}, o.Programs, o.Folders), func(path string) bool {
		return len(path) < 2 || path[0] != '/' || !strings.Contains(text, path)
	})
	slices.SortStableFunc(known, func(a, b string) int { return len(b) - len(a) })
	var out strings.Builder
	for i := 0; len(known) > 0 && i < len(text); i++ {
		k := slices.IndexFunc(known, func(path string) bool { return isPathAt(text, i, path, path == nodeDirs) })
		if k < 0 {
			out.WriteByte(text[i])
			continue
		}
		var err error
		local := known[k]
		remote, rest := "", text[i+len(local):]
		switch {
		case local == nodeDirs:
			remote = filepath.Join(n.WorkDir, filepath.Dir(n.remoteDir))
		case !slices.Contains(o.Folders, local):
			remote, err = n.lab.program(ctx, n.host, local, local)
		default:
			remote, err = n.ship(ctx, local, rest, restOfPath.FindString(rest))
		}
		if err != nil {
			return "", err
		}
		out.WriteString(remote)
		i += len(local) - 1
	}
	return cmp.Or(out.String(), text), nil
}

// isPathAt reports whether a path is at a position of a text, and is no part of another name. One that is unique may follow an option
// without a blank.
func isPathAt(text string, at int, path string, isUnique bool) bool {
	isInName := func(i int) bool {
		if i < 0 || i >= len(text) {
			return false
		}
		b := text[i]
		return b >= 0x80 || b >= '0' && b <= '9' || b|0x20 >= 'a' && b|0x20 <= 'z' || b == '_' || b == '-' || b == '.'
	}
	return strings.HasPrefix(text[at:], path) && !isInName(at+len(path)) && (isUnique || !isInName(at-1))
}
