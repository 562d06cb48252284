//go:build integration

package sandbox_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/sandbox"
)

// sysctls are simulated kernel parameters.
type sysctls map[string]string

func (s sysctls) read(path string) (string, bool) {
	value, exists := s[path]
	return value, exists
}

func TestUnavailableReasons(t *testing.T) {
	denied := &os.PathError{Op: "fork/exec", Path: "/proc/self/exe", Err: unix.EPERM}
	usual := sysctls{"user/max_user_namespaces": "96365"}
	for name, tt := range map[string]struct {
		err  error
		want string // part of the reason or the remedy
	}{
		"only for root": {
			sandbox.ExplainStart(denied, false, sysctls{"kernel/unprivileged_userns_clone": "0"}.read),
			"sysctl -w kernel.unprivileged_userns_clone=1",
		},
		"disabled": {
			sandbox.ExplainStart(&os.PathError{Err: unix.ENOSPC}, false, sysctls{"user/max_user_namespaces": "0"}.read),
			"sysctl -w user.max_user_namespaces=15000",
		},
		"restricted by AppArmor": {
			sandbox.ExplainStep(sandbox.MakeMountsPrivate, unix.EACCES, sysctls{"kernel/apparmor_restrict_unprivileged_userns": "1"}.read),
			"sysctl -w kernel.apparmor_restrict_unprivileged_userns=0",
		},
		"exec denied by AppArmor": {
			sandbox.ExplainStart(&os.PathError{Err: unix.EACCES}, false, sysctls{"kernel/apparmor_restrict_unprivileged_userns": "1"}.read),
			"sysctl -w kernel.apparmor_restrict_unprivileged_userns=0",
		},
		"system call filter": {sandbox.ExplainStart(denied, true, usual.read), "--privileged"},
		"limit":              {sandbox.ExplainStart(&os.PathError{Err: unix.ENOSPC}, false, usual.read), "limit of namespaces"},
		"no namespaces":      {sandbox.ExplainStart(&os.PathError{Err: unix.EINVAL}, false, usual.read), "CONFIG_USER_NS"},
		"masked":             {sandbox.ExplainStep(sandbox.MountProc, unix.EPERM, usual.read), "masked"},
		"no network rights":  {sandbox.ExplainStep(sandbox.SetUpNetwork, unix.EPERM, usual.read), "NET_ADMIN"},
		"no devices":         {sandbox.ExplainStep(sandbox.SetUpNetwork, unix.EOPNOTSUPP, usual.read), "modprobe"},
		"other error":        {sandbox.ExplainStep(sandbox.MountProc, unix.ENOMEM, usual.read), "cannot allocate memory"},
	} {
		t.Run(name, func(t *testing.T) {
			var u *sandbox.UnavailableError
			if !errors.As(tt.err, &u) {
				t.Fatalf("error = %v, want an *UnavailableError", tt.err)
			}
			if !strings.Contains(u.Error(), tt.want) {
				t.Errorf("error = %q, want one with %q", u, tt.want)
			}
		})
	}
}

func TestMissingProgramIsNotUnavailable(t *testing.T) {
	err := sandbox.ExplainStart(&os.PathError{Op: "fork/exec", Path: "nothing", Err: unix.ENOENT}, true, sysctls{}.read)
	var u *sandbox.UnavailableError
	if errors.As(err, &u) || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("error = %v, want os.ErrNotExist", err)
	}
}
