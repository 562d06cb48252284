// Package appdoc writes the help, the manual page and the shell completions of a program from its commands and flags.
package appdoc
