package container

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// The contents of the folder of an unpacked image.
const (
	ConfigFile = "config.json"
	RootFolder = "rootfs"
)

// Defaults of Docker.
const (
	defaultPath    = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
	defaultShmSize = 64 << 20
)

// imageConfig holds the defaults of an image.
type imageConfig struct {
	Entrypoint, Cmd, Env, Shell  []string
	User, WorkingDir, StopSignal string
	Volumes                      map[string]struct{}
	Healthcheck                  Health
}

// applyImage completes the task with the defaults of its image, as Docker does.
func (t *Task) applyImage(c imageConfig) error {
	if t.Entrypoint == nil {
		if t.Entrypoint = c.Entrypoint; t.Cmd == nil {
			t.Cmd = c.Cmd
		}
	}
	if slices.Equal(t.Entrypoint, []string{""}) {
		t.Entrypoint = nil
	}
	if t.Args == nil {
		t.Args = slices.Concat(t.Entrypoint, t.Cmd)
	}
	if len(t.Args) == 0 {
		return errors.New("the image has no entry point: give a command")
	}
	ofNode, err := os.Hostname()
	t.Hostname, t.User = cmp.Or(t.Hostname, ofNode), cmp.Or(t.User, c.User)
	t.WorkingDir, t.StopSignal = filepath.Join("/", cmp.Or(t.WorkingDir, c.WorkingDir)), cmp.Or(t.StopSignal, c.StopSignal, "TERM")
	t.Env = slices.Concat([]string{"PATH=" + defaultPath, "HOSTNAME=" + t.Hostname, "PYTHONUNBUFFERED=1"}, c.Env, t.Env)
	if t.Terminal {
		t.Env = slices.Insert(t.Env, 0, "TERM=xterm")
	}
	for _, target := range slices.Sorted(maps.Keys(c.Volumes)) {
		if !slices.ContainsFunc(t.Mounts, func(m Mount) bool { return filepath.Join("/", m.Target) == filepath.Join("/", target) }) {
			t.Mounts = append(t.Mounts, Mount{Target: target})
		}
	}
	t.Health = c.healthCheck(*cmp.Or(t.Health, &Health{}))
	return err
}

// healthCheck returns a check whose Test is a command, or empty.
func (c imageConfig) healthCheck(h Health) *Health {
	h.Timeout = cmp.Or(h.Timeout, c.Healthcheck.Timeout, defaultHealthTimeout)
	h.Interval = cmp.Or(h.Interval, c.Healthcheck.Interval, defaultHealthInterval)
	h.StartPeriod = cmp.Or(h.StartPeriod, c.Healthcheck.StartPeriod)
	h.StartInterval = cmp.Or(h.StartInterval, c.Healthcheck.StartInterval)
	h.Retries = cmp.Or(h.Retries, c.Healthcheck.Retries)
	if len(h.Test) == 0 {
		h.Test = c.Healthcheck.Test
	}
	if len(c.Shell) == 0 {
		c.Shell = []string{"/bin/sh", "-c"}
	}
	switch {
	case len(h.Test) < 2 || h.Test[0] == "NONE":
		h.Test = nil
	case h.Test[0] == "CMD-SHELL":
		h.Test = slices.Concat(c.Shell, h.Test[1:])
	default:
		h.Test = h.Test[1:]
	}
	return &h
}

// lastValues keeps the last entry of each variable. A name without a value removes it.
func lastValues(env []string) []string {
	byName := map[string]string{}
	for _, entry := range env {
		if name, _, ok := strings.Cut(entry, "="); ok {
			byName[name] = entry
		} else {
			delete(byName, name)
		}
	}
	return slices.Sorted(maps.Values(byName))
}

func parseSignal(text string) (int, error) {
	const firstRealTime, last = 34, 64
	name := strings.TrimPrefix(strings.ToUpper(text), "SIG")
	digits, isRealTime := strings.CutPrefix(name, "RTMIN+")
	number, err := strconv.Atoi(digits)
	if err != nil {
		number = int(unix.SignalNum("SIG" + name))
	} else if isRealTime {
		number += firstRealTime
	}
	if number < 1 || number > last {
		return 0, fmt.Errorf("the stop signal %q is unknown", text)
	}
	return number, nil
}
