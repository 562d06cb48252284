package message

import (
	"slices"
	"strings"
)

var (
	pythonFrame   = pattern(`^\s+File "(.*)", line (\d+),? in <?(\w+)`)
	pythonLibrary = pattern(`^<frozen|/lib(?:64)?/python[\d.]+/`)
	// otherFrame matches a frame of Go, of Java or JavaScript, and of a C debugger or sanitizer.
	otherFrame = pattern(`^(?:[\w.~%-]+/)*([\w%-]+\.\S+)\([^()]*\)$|^\s+at (?:\S+/)?([\w.$<>]+) ?\(|^\s*#\d+ +0x\w+ in ([\w:~]+)`)
	// scriptFrame matches the further frames of JavaScript that have a name.
	scriptFrame = pattern(`^\s+at (?:async |new )?([\w.$<>]+)(?: \[as \S+\])? \(`)
	// runtimeFunction matches the functions of runtimes and loggers, through which unrelated crashes pass.
	runtimeFunction = pattern(`^(?:runtime|debug|sync|maps|slices|strings|bytes|binary|reflect|syscall|log|slog|zap|zapcore|logrus|zerolog|` +
		`klog|glog|capnslog|java|javax|jdk|sun|kotlin|scala)\.|^(?:__|std::|abort$|raise$)|\.(?:Panic|Fatal)(?:f|ln)?$`)
	// scriptRuntime matches the place of a function that is built into JavaScript or Node.js.
	scriptRuntime = pattern(`\((?:node:|internal/|<anonymous>\)|native\)|index \d+\))`)
	// installedPath matches the package that a tool has installed a file with.
	installedPath = pattern(`.*/node_modules/((?:@[^/]+/)?[^/]+)/|-packages/([^/]+)|(?:^\s+|/)([^/\s]+)@v\d|/vendor/([^/]+)/`)
	// goLibrary matches the functions of the standard library.
	goLibrary = pattern(`^(?:net|database|encoding|crypto|container|compress|text|html|internal|os|io|bufio|fmt|sort|time|context|testing)[/.]`)
	// javaLibrary matches the classes of common drivers and frameworks, because a stack of Java has no paths.
	javaLibrary = pattern(`^(?:org\.(?:postgresql|mariadb|hibernate|springframework|jooq|flywaydb|eclipse\.jetty|` +
		`apache\.(?:catalina|coyote|tomcat|commons|hc|http|ibatis|kafka\.(?:clients|common)))|com\.(?:mysql|zaxxer|mongodb|rabbitmq|sun|` +
		`google\.common|fasterxml)|io\.(?:netty|lettuce|grpc|nats|vertx)|redis\.clients|reactor|okhttp3|jakarta)\.`)
	// commonLibrary matches the installed packages that are surely no program.
	commonLibrary = pattern(`^(?:knex|tarn|pg(?:-.*)?|mysql2?|ioredis|redis|@redis/.*|mongodb|mongoose|sequelize|typeorm|@prisma/.*|amqplib|` +
		`kafkajs|axios|undici|bluebird|express|router|koa.*|fastify|@nestjs/.*|psycopg.*|asyncpg|pymysql|MySQLdb|sqlalchemy|django|flask|` +
		`werkzeug|starlette|fastapi|gunicorn|uvicorn|twisted|celery|kombu|pika|requests|urllib3|httpx|httpcore|aiohttp)$`)
	// generated matches the parts of a name that the compiler numbers.
	generated = pattern(`\.(?:func|gowrap|deferwrap)\d[\d.]*|\$\d+|\[\.\.\.\]|[(*)]`)
)

// frame is a function of a stack, other than those of a runtime.
type frame struct {
	name      string
	location  string // see Origin
	installed string // the package, if a tool has installed its file

	isEntry  bool // it only starts the program, so all crashes have it
	isScript bool // of JavaScript, whose stacks may end before any own function
	isKnown  bool // to releases, which took the first such frame
}

// stack has the innermost frame first.
type stack []frame

// own returns the innermost frame of the program itself, or the zero value.
//
// That is the first one outside of installed packages. If there is none, the program may be an installed package too. Then the common
// libraries are skipped. In JavaScript, so is the package that has raised the error.
func (s stack) own() frame {
	if f, ok := s.first(func(f frame) bool { return f.installed == "" && !f.isEntry }); ok {
		return f
	}
	isPackage := func(f frame) bool { return f.installed != "" && f.installed != builtIn }
	raising, _ := s.first(isPackage)
	mayBeProgram := func(f frame) bool {
		hasRaised := f.isScript && f.installed == raising.installed
		return isPackage(f) && !hasRaised && !commonLibrary().MatchString(f.installed)
	}
	if f, ok := s.first(mayBeProgram); ok {
		return f
	}
	f, _ := s.first(func(f frame) bool { return f.isEntry })
	return f
}

// aliasFrame returns the frame for the alias of a crash. It skips the libraries of Python, and no others.
func (s stack) aliasFrame() string {
	f, _ := s.first(func(f frame) bool { return f.isKnown })
	return f.name
}

func (s stack) first(matches func(frame) bool) (frame, bool) {
	if i := slices.IndexFunc(s, matches); i >= 0 {
		return s[i], true
	}
	return frame{}, false
}

func installedIn(place string) string {
	if m := installedPath().FindStringSubmatch(place); m != nil {
		return strings.Join(m[1:], "")
	}
	return ""
}

// stackBefore returns the Python traceback that some lines end with, up to its first function outside of installed packages.
func stackBefore(lines []string) (s stack) {
	for _, line := range slices.Backward(lines) {
		if !isIndented(line) {
			break
		}
		m := pythonFrame().FindStringSubmatch(line)
		if len(m) == 0 || !strings.Contains(m[1], "-packages/") && pythonLibrary().MatchString(m[1]) {
			continue
		}
		f := frame{name: m[3], location: locationOf(m[1], m[2]), isEntry: m[3] == "module"}
		if strings.Contains(m[1], "-packages/") {
			s = append(s, frame{name: f.name, location: f.location, installed: installedIn(m[1])})
			continue
		}
		f.isKnown = !f.isEntry || len(s) == 0
		s = append(s, f)
		break
	}
	if len(s) > 0 && s.aliasFrame() == "" {
		s[0].isKnown = true
	}
	return s
}

// maxStackGap is the number of lines without a frame after which a stack has ended.
const maxStackGap = 8

// stackAfter returns the stack that some lines begin with.
func stackAfter(lines []string) (s stack) {
	gap := 0
	for i, line := range lines {
		gap++
		isOtherThread := len(s) > 0 && strings.HasPrefix(line, "goroutine ")
		isOtherError := len(s) > 0 && s[0].isScript && !isIndented(line)
		if gap > maxStackGap || panicLine().MatchString(line) || isOtherThread || isOtherError {
			break
		}
		f, isFrame := frameAt(lines, i)
		if !isFrame {
			continue
		}
		gap = 0
		if f.name != "" {
			s = append(s, f)
		}
	}
	return s
}

// builtIn stands for the package of a function of a standard library, or of a well-known one of Java.
const builtIn = "built in"

// frameAt returns a frame without a name for a function of a runtime.
func frameAt(lines []string, i int) (_ frame, isFrame bool) {
	line := strings.TrimRight(lines[i], "\r")
	m := otherFrame().FindStringSubmatch(line)
	if m == nil && isGoFrame(lines, i) && !strings.Contains(line, "/errors.") {
		m = bareFrame().FindStringSubmatch(line)
	}
	f := frame{isKnown: m != nil}
	script := scriptFrame().FindStringSubmatch(line)
	if m == nil {
		m = script
	}
	if m == nil {
		return frame{}, false
	}
	name := strings.Join(m[1:], "")
	if runtimeFunction().MatchString(name) {
		return frame{}, true
	}
	f.name = generated().ReplaceAllString(name, "")
	f.isScript = script != nil
	f.isEntry = f.name == "main.main"
	switch {
	case f.isScript && scriptRuntime().MatchString(line), javaLibrary().MatchString(name), goLibrary().MatchString(line):
		f.installed = builtIn
	case f.isScript:
		f.installed = installedIn(line)
	case isGoFrame(lines, i):
		f.installed = installedIn(lines[i+1])
	}
	return f, true
}
