package symbols

import "regexp"

var interpreter = regexp.MustCompile(`/(python|pypy|java|node|nodejs|deno|bun|ruby|perl|php|beam\.smp|dotnet|mono|lua|luajit|(ba|da|z)?sh|busybox)[-\d.]*$`)

// IsInterpreter reports whether the functions of an executable say nothing about the program that it runs.
func IsInterpreter(path string) bool { return interpreter.MatchString(path) }
