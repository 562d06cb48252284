package message

import (
	"cmp"
	"slices"
	"strings"
)

var (
	pythonFrame   = pattern(`^\s+File "(.*)", line \d+,? in <?(\w+)`)
	pythonLibrary = pattern(`^<frozen|/lib(?:64)?/python[\d.]+/`)
	// otherFrame matches a frame of Go, of Java or JavaScript, and of a C debugger or sanitizer.
	otherFrame = pattern(`^(?:[\w.~%-]+/)*([\w%-]+\.\S+)\([^()]*\)$|^\s+at (?:\S+/)?([\w.$<>]+) ?\(|^\s*#\d+ +0x\w+ in ([\w:~]+)`)
	// library matches the functions of runtimes and loggers, through which unrelated crashes pass.
	library = pattern(`^(?:runtime|debug|sync|maps|slices|strings|bytes|binary|reflect|syscall|log|slog|zap|zapcore|logrus|zerolog|` +
		`klog|glog|capnslog|java|javax|jdk|sun|kotlin|scala)\.|^(?:__|std::|abort$|raise$)|\.(?:Panic|Fatal)(?:f|ln)?$`)
	// generated matches the parts of a name that the compiler numbers.
	generated = pattern(`\.(?:func|gowrap|deferwrap)\d[\d.]*|\$\d+|\[\.\.\.\]|[(*)]`)
)

// frameBefore returns the innermost own function of the Python traceback that some lines end with.
func frameBefore(lines []string) string {
	installed := "" // the program itself may be an installed package
	for _, line := range slices.Backward(lines) {
		m := pythonFrame().FindStringSubmatch(line)
		switch {
		case !isIndented(line):
			return installed
		case m == nil:
		case strings.Contains(m[1], "-packages/"):
			installed = cmp.Or(installed, m[2])
		case pythonLibrary().MatchString(m[1]):
		case m[2] == "module":
			return cmp.Or(installed, m[2])
		default:
			return m[2]
		}
	}
	return installed
}

// maxStackGap is the number of lines without a frame after which a stack has ended.
const maxStackGap = 8

// frameAfter returns the first own function of the stack that some lines begin with.
func frameAfter(lines []string) string {
	gap := 0
	for i, line := range lines {
		gap++
		if gap > maxStackGap || panicLine().MatchString(line) {
			break
		}
		m := otherFrame().FindStringSubmatch(strings.TrimRight(line, "\r"))
		if m == nil && isGoFrame(lines, i) && !strings.Contains(line, "/errors.") {
			m = bareFrame().FindStringSubmatch(line)
		}
		if m == nil {
			continue
		}
		if name := strings.Join(m[1:], ""); !library().MatchString(name) {
			return generated().ReplaceAllString(name, "")
		}
		gap = 0
	}
	return ""
}
