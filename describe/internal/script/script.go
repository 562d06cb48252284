// Package script finds the programs that a command keeps running, without running it.
//
// It follows shells, their scripts, and wrappers such as env. Of the commands in a script, it counts those after exec, those in the
// background, and the last one. So "rm -f pid; exec postgres" runs postgres, and "redis-server & ./app" runs two programs.
package script

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// maxScripts ends scripts that call each other.
const maxScripts = 16

// Programs returns the names of the programs of a command, without their folders. The function returns the text of a file, or "".
func Programs(words []string, read func(name string) string) []string {
	f := finder{read: read}
	return f.inCommand(words)
}

type finder struct {
	read    func(string) string
	scripts int
}

func (f *finder) inCommand(words []string) []string {
	words = withoutWrappers(words)
	if len(words) == 0 {
		return nil
	}
	name := path.Base(words[0])
	text := f.read(words[0])
	args := words[1:]
	switch {
	case name == "java":
		return []string{mainClass(args)}
	case isAmong(name, "sh bash dash ash zsh ksh su runuser"):
		text, args = f.scriptOf(args)
	case !regexp.MustCompile(`^#!.*\b(ba|da|a|z|k)?sh\b`).MatchString(text):
		text = ""
	}
	if text == "" || f.scripts == maxScripts {
		return []string{name}
	}
	f.scripts++
	return f.inScript(text, args)
}

// mainClass returns the class among the arguments of java, or "java" if a jar or a module chooses it.
func mainClass(args []string) string {
	for i := 0; i < len(args) && !isAmong(args[i], "-jar -m --module"); i++ {
		switch arg := args[i]; {
		case isAmong(arg, "-cp -classpath --class-path -p --module-path --add-opens --add-exports --add-modules"):
			i++
		case strings.IndexAny(arg, "-@$") != 0:
			return arg
		}
	}
	return "java"
}

// scriptOf returns the script among the arguments of a shell, and the arguments of that script.
func (f *finder) scriptOf(args []string) (text string, rest []string) {
	inline := regexp.MustCompile(`^-[a-z]*c$`)
	for i, arg := range args {
		if inline.MatchString(arg) && i+1 < len(args) {
			return args[i+1], args[min(i+3, len(args)):]
		}
		if text := f.read(arg); text != "" {
			return text, args[i+1:]
		}
	}
	return "", nil
}

func (f *finder) inScript(text string, args []string) (programs []string) {
	var last []string
	for _, c := range split(text) {
		if i := slices.Index(c.words, "$@"); i >= 0 {
			c.words = slices.Concat(c.words[:i], args, c.words[i+1:])
		}
		bare := withoutWrappers(c.words)
		switch {
		case len(bare) == 0, isAmong(bare[0], "fi done esac } exit echo sleep tail tee"):
		case bare[0] == "wait":
			last = nil
		case c.isBackground, slices.Contains(c.words[:len(c.words)-len(bare)], "exec"):
			programs = append(programs, f.inCommand(bare)...)
			last = nil
		default:
			last = bare
		}
	}
	return append(programs, f.inCommand(last)...)
}

// withoutWrappers removes the words before the program. A user may be named like one, as in "gosu postgres ./app".
func withoutWrappers(words []string) []string {
	const wrappers = "exec env nice ionice nohup setsid stdbuf setpriv sudo tini dumb-init docker-entrypoint.sh then else do {"
	setting := regexp.MustCompile(`^(-|\w+=|\d+$)`)
	for len(words) > 0 {
		switch name := path.Base(words[0]); {
		case isAmong(name, "gosu su-exec -u -g --user --group --reuid --regid"):
			words = words[min(2, len(words)):]
		case isAmong(name, wrappers), setting.MatchString(words[0]), name == "runuser" && slices.Contains(words, "-u"):
			words = words[1:]
		default:
			return words
		}
	}
	return nil
}

func isAmong(word, list string) bool { return slices.Contains(strings.Fields(list), word) }

type command struct {
	words        []string
	isBackground bool
}

// split returns the simple commands of a script, without comments and redirections. It expands nothing.
func split(text string) []command {
	const word = `(?:"(?:[^"\\]|\\.)*"|'[^']*'|\$\([^)]*\)|\\.|[^\s;&|()<>"'])+`
	const ignored = `#.*|(?:\d|&)?[<>]+&? *` + word
	tokens := regexp.MustCompile(`(` + ignored + `)|(&&|[;&|()\n])|` + word)
	quoted := regexp.MustCompile(`"((?:[^"\\]|\\.)*)"|'([^']*)'`)
	all := []command{{}}
	for _, token := range tokens.FindAllStringSubmatch(strings.ReplaceAll(text, "\\\n", " "), -1) {
		current := &all[len(all)-1]
		switch {
		case token[1] != "":
		case token[2] != "":
			current.isBackground = token[2] == "&"
			all = append(all, command{})
		default:
			current.words = append(current.words, quoted.ReplaceAllString(token[0], "$1$2"))
		}
	}
	return all
}
