package up

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// console has the streams of the command. A sandbox is another session, which cannot share the user's terminal. So an interactive command
// gets a terminal of its own, as under ssh. Ctrl-C then reaches only the program in its foreground.
type console struct {
	user    [3]*os.File
	streams [3]*os.File
	outer   *os.File // the other end of the command's terminal; nil without one

	detach  func()
	copying sync.WaitGroup
}

func openConsole(user [3]*os.File, hasCommand bool) (*console, error) {
	c := &console{user: user, streams: user, detach: func() {}}
	if !hasCommand || !isInForeground(user[unix.Stdin]) || !isInForeground(user[unix.Stdout]) {
		return c, nil
	}
	outer, inner, err := pty.Open()
	if err != nil {
		return nil, fmt.Errorf("open a terminal for the command: %w", err)
	}
	c.outer = outer
	if modes, err := unix.IoctlGetTermios(int(user[unix.Stdin].Fd()), unix.TCGETS); err == nil {
		_ = unix.IoctlSetTermios(int(inner.Fd()), unix.TCSETS, modes) // the defaults work too
	}
	for i, stream := range user {
		if isInForeground(stream) {
			c.streams[i] = inner
		}
	}
	return c, nil
}

// isInForeground reports whether a stream is a terminal that this process may read and change.
func isInForeground(stream *os.File) bool {
	group, err := unix.IoctlGetUint32(int(stream.Fd()), unix.TIOCGPGRP)
	return err == nil && int(group) == unix.Getpgrp()
}

func (c *console) isTerminal() bool { return c.outer != nil }

// attach passes all keys, all output and the size of the window on, until close.
func (c *console) attach() {
	if !c.isTerminal() {
		return
	}
	keyboard := c.user[unix.Stdin]
	resize := func() { _ = pty.InheritSize(keyboard, c.outer) } // the terminal may have hung up
	resized := make(chan os.Signal, 1)
	signal.Notify(resized, unix.SIGWINCH)
	resize()
	c.copying.Go(func() {
		for range resized {
			resize()
		}
	})
	before, err := term.MakeRaw(int(keyboard.Fd()))
	c.detach = func() {
		signal.Stop(resized)
		close(resized)
		c.copying.Wait()
		if err == nil {
			_ = term.Restore(int(keyboard.Fd()), before)
		}
	}
	go func() { _, _ = io.Copy(c.outer, keyboard) }() // a read from a terminal cannot be interrupted, so it ends with the process
	c.copying.Go(func() { _, _ = io.Copy(c.user[unix.Stdout], c.outer) })
}

// close follows the end of all processes of the command, and waits for their last output.
func (c *console) close() {
	if c.isTerminal() {
		c.streams[unix.Stdin].Close()
		c.detach()
		c.outer.Close()
	}
}
