package ssh

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"chaosctl/internal/files/memfile"
	"chaosctl/internal/input/textfile"
)

// memoryFiles are the files that exist only for one login. The zero value is ready for use.
type memoryFiles struct {
	open  []*os.File
	names map[string]string // for messages, by path
}

func (m *memoryFiles) add(name, text string) (path string, err error) {
	file, err := memfile.New("ssh", text)
	if err != nil {
		return "", err
	}
	if m.names == nil {
		m.names = map[string]string{}
	}
	m.open, m.names[file.Name()] = append(m.open, file), name
	return file.Name(), nil
}

func (m *memoryFiles) restoreNames(message string) string {
	return regexp.MustCompile(`/proc/\d+/fd/\d+`).ReplaceAllStringFunc(message, func(path string) string { return cmp.Or(m.names[path], path) })
}

// eraseSecrets empties the files that hold the password and the passphrase. They stay open, so that their paths lead to nothing else.
func (m *memoryFiles) eraseSecrets() {
	for _, file := range m.open {
		if name := m.names[file.Name()]; name == PasswordVariable || name == passphraseVariable {
			_ = file.Truncate(0) // it ends with the session anyway
		}
	}
}

func (m *memoryFiles) close() {
	for _, file := range m.open {
		_ = file.Close()
	}
}

// readable returns the path of a file, or that of a copy if ssh would not read it: for its encoding, its line ends, a forbidden
// permission, or characters in its path that mean something in an option.
func (m *memoryFiles) readable(path string, maxSize int64, forbidden fs.FileMode) (string, error) {
	text, err := textfile.Read(path, maxSize)
	if err != nil {
		return "", err
	}
	info, err := os.Stat(path)
	if err == nil && info.Mode()&(fs.ModeType|forbidden) == 0 && info.Size() == int64(len(text)) && strings.HasSuffix(text, "\n") &&
		regexp.MustCompile(`^[\w/.@+-]+$`).MatchString(path) {
		return path, nil
	}
	return m.add(path, text+"\n")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// passConfig also covers a $HOME that is not the home of the account, where alone ssh looks. The file of the account has priority.
func (o *openSSH) passConfig(h *hop) (err error) {
	path, inHome := o.options.Config, filepath.Join(h.home, ".ssh/config")
	switch {
	case path == "none":
		path = os.DevNull
	case path != "":
		path, err = o.files.readable(path, maxConfigSize, 0)
	case h.accountHome != "" && exists(inHome) && !exists(filepath.Join(h.accountHome, ".ssh/config")):
		var text string
		if text, err = textfile.Read(inHome, maxConfigSize); err == nil {
			path, err = o.files.add(inHome, text+"\nMatch all\nInclude "+systemConfig+"\n")
		}
	default:
		return nil
	}
	h.args = append(h.args, "-F", path)
	return err
}

// passKnownHosts leaves the files to ssh unless it would miss one.
func (o *openSSH) passKnownHosts(h *hop) error {
	files, isChanged := h.files("userknownhostsfile"), o.options.KnownHosts != ""
	for _, file := range files {
		name, inAccount := strings.CutPrefix(file, h.accountHome+"/.ssh/")
		if inHome := filepath.Join(h.home, ".ssh", name); inAccount && o.options.KnownHosts == "" && inHome != file && exists(inHome) {
			files, isChanged = append(files, inHome), true
		}
	}
	var paths []string
	for _, file := range files {
		path, err := o.files.readable(file, maxConfigSize, 0)
		switch {
		case err == nil:
			paths, isChanged = append(paths, path), isChanged || path != file
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission) && o.options.KnownHosts == "": // ssh skips it too
		default:
			return err
		}
	}
	if isChanged {
		h.args = append(h.args, "-oUserKnownHostsFile="+cmp.Or(strings.Join(paths, " "), os.DevNull))
	}
	return nil
}

// passKeys leaves the keys to ssh unless it would miss one. It then names all, because one argument turns the default keys off.
func (o *openSSH) passKeys(h *hop) {
	const othersMayAccess = 0o077
	var args []string
	isChanged := len(o.options.Keys) > 0 || h.accountHome != "" && h.home != h.accountHome
	for _, file := range h.files("identityfile") {
		path, err := o.files.readable(file, textfile.MaxKeyFile, othersMayAccess)
		if err != nil { // the message after a refusal names it
			continue
		}
		args, isChanged = append(args, "-oIdentityFile="+path), isChanged || path != file
		if path == file {
			continue
		}
		if certificate, err := o.files.readable(file+"-cert.pub", textfile.MaxKeyFile, 0); err == nil {
			args = append(args, "-oCertificateFile="+certificate)
		}
	}
	if !isChanged {
		return
	}
	for _, name := range h.values["identityfile"] {
		if h.home != h.accountHome && regexp.MustCompile(`^~/\.ssh/id_\w+$`).MatchString(name) {
			args = append(args, "-oIdentityFile="+name) // the default keys of the account
		}
	}
	h.args = append(h.args, args...)
}
