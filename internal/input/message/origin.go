package message

import (
	"path"
	"slices"
	"strings"
)

// Origin is the innermost frame of a stack that belongs to the program itself. It is for readers: a line number changes with each
// build, so no signature has it.
type Origin struct {
	Function string // empty if the stack does not name it
	Location string // such as "dist/web.js:26"; empty if the stack has no lines
}

var (
	// fileAndLine matches the end of a frame of Go, Java, JavaScript or C.
	fileAndLine = pattern(`([^\s(]+\.\w+):(\d+)(?::\d+)?\)?(?: .*)?$`)
	// anonymousFrame matches a function of JavaScript without a name.
	anonymousFrame = pattern(`^\s+at (?:async )?(\S+):(\d+):\d+`)
	// phpFrame matches a frame, or the message that says where an error was raised. A frame names only the function that it calls.
	phpFrame = pattern(`(?:^#\d+ | in | at )(/[^\s(]+\.php)(?:\(|:| on line )(\d+)`)
	// rubyFrame also matches the message of an uncaught error, and the frames that Rails prints with their gem.
	rubyFrame = pattern("^\\s*(?:from )?((?:\\S+ \\([\\d.]+\\) )?[^\\s\"]+):(\\d+):in [`'](?:[^']* in )?([^']*)'")
	// bundledPath matches the files of Node.js, and those of Ruby and its gems.
	bundledPath = pattern(`^node:|^internal/|^<internal:|/gems/|/lib/ruby/|^\S+ \(`)
)

// originOf takes a stack of any language. It skips a handler that has caught a panic of Go.
func originOf(lines []string) Origin {
	caught := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "panic(") })
	lines = lines[caught+1:]
	var s stack
	for i, line := range lines {
		if len(s) > 0 && strings.HasPrefix(line, "goroutine ") {
			break
		}
		if pythonFrame().MatchString(line) { // its innermost frame is the last
			s = slices.Concat(stackBefore(lines[i:i+1]), s)
		} else if f := locatedFrameAt(lines, i); f.name != "" || f.location != "" {
			s = append(s, f)
		}
	}
	return s.origin()
}

func (s stack) origin() Origin {
	own := s.own()
	return Origin{Function: own.name, Location: own.location}
}

// locatedFrameAt knows more frames than frameAt. Adding them there would change signatures, and so break the entries of known failures.
func locatedFrameAt(lines []string, i int) frame {
	line := lines[i]
	if f, isFrame := frameAt(lines, i); isFrame {
		if isGoFrame(lines, i) {
			line = lines[i+1]
		}
		if m := fileAndLine().FindStringSubmatch(line); m != nil && f.name != "" {
			f.location = locationOf(m[1], m[2])
		}
		return f
	}
	var f frame
	m := anonymousFrame().FindStringSubmatch(line)
	f.isScript = m != nil
	if m == nil {
		m = phpFrame().FindStringSubmatch(line)
	}
	if ruby := rubyFrame().FindStringSubmatch(line); ruby != nil {
		m = ruby
		f.name = ruby[3]
	}
	if m == nil {
		return frame{}
	}
	f.location = locationOf(m[1], m[2])
	f.installed = installedIn(m[1])
	if bundledPath().MatchString(m[1]) {
		f.installed = builtIn
	}
	return f
}

// locationOf keeps one folder. The whole path would tell the readers of a published page about the host.
func locationOf(file, line string) string {
	folder, name := path.Split(file)
	return path.Join(path.Base("./"+folder), name) + ":" + line
}
