package sandbox

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// UnavailableError reports that the host does not allow a sandbox.
type UnavailableError struct {
	Reason string // what is missing
	Remedy string // how to fix it
	Err    error  // the kernel's error; nil if a probe reported it
}

func (u *UnavailableError) Error() string {
	return fmt.Sprintf("cannot create a sandbox: %s; %s", u.Reason, u.Remedy)
}

func (u *UnavailableError) Unwrap() error { return u.Err }

type setupStep string

const (
	makeMountsPrivate setupStep = "make the mounts private"
	mountRun          setupStep = "mount a new /run"
	mountHosts        setupStep = "mount a new /etc/hosts"
	mountProc         setupStep = "mount a new /proc"
	setUpNetwork      setupStep = "set up the network"
)

const orRoot = "or run as root"

// sysctlReader returns the value of a kernel parameter by its path below /proc/sys, or false if it
// does not exist.
type sysctlReader func(path string) (value string, exists bool)

func readSysctl(path string) (string, bool) {
	content, err := os.ReadFile("/proc/sys/" + path)
	return strings.TrimSpace(string(content)), err == nil
}

// explainStart explains why the kernel did not create the namespaces. It only wraps errors that have
// nothing to do with them, such as a missing program.
func explainStart(err error, privileged bool, read sysctlReader) error {
	limited := errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EUSERS)
	denied := errors.Is(err, unix.EPERM)
	if u := disabledUserNamespaces(read); u != nil && !privileged && (limited || denied) {
		u.Err = err
		return u
	}
	if u := restrictedByAppArmor(read); u != nil && !privileged && errors.Is(err, unix.EACCES) { // it denies the exec in the namespace
		u.Err = err
		return u
	}
	switch {
	case limited:
		return &UnavailableError{
			Reason: "the host's limit of namespaces is reached",
			Remedy: "raise user.max_user_namespaces, user.max_pid_namespaces, user.max_mnt_namespaces, " +
				"user.max_ipc_namespaces, user.max_uts_namespaces and user.max_net_namespaces with sysctl",
			Err: err,
		}
	case denied:
		return &UnavailableError{
			Reason: "creating namespaces is forbidden, as in a container with a system call filter, or under chroot",
			Remedy: "start the container with --privileged, or with --security-opt seccomp=unconfined and --cap-add SYS_ADMIN --cap-add NET_ADMIN, " + orRoot,
			Err:    err,
		}
	case errors.Is(err, unix.EINVAL):
		return &UnavailableError{
			Reason: "this kernel has no user, pid, mount, UTS or network namespaces",
			Remedy: "use a kernel with CONFIG_USER_NS, CONFIG_PID_NS, CONFIG_UTS_NS and CONFIG_NET_NS",
			Err:    err,
		}
	}
	return fmt.Errorf("start the sandbox: %w", err)
}

// disabledUserNamespaces names the kernel parameter that disables user namespaces, or returns nil.
func disabledUserNamespaces(read sysctlReader) *UnavailableError {
	if value, ok := read("kernel/unprivileged_userns_clone"); ok && value == "0" {
		return &UnavailableError{
			Reason: "only root may create user namespaces (kernel.unprivileged_userns_clone is 0)",
			Remedy: "as root run: sysctl -w kernel.unprivileged_userns_clone=1, " + orRoot,
		}
	}
	if value, ok := read("user/max_user_namespaces"); ok && value == "0" {
		return &UnavailableError{
			Reason: "user namespaces are disabled (user.max_user_namespaces is 0)",
			Remedy: "as root run: sysctl -w user.max_user_namespaces=15000, " + orRoot,
		}
	}
	return restrictedByAppArmor(read)
}

// restrictedByAppArmor returns nil unless AppArmor removes the rights that a user namespace gives.
func restrictedByAppArmor(read sysctlReader) *UnavailableError {
	if value, ok := read("kernel/apparmor_restrict_unprivileged_userns"); ok && value == "1" {
		return &UnavailableError{
			Reason: "AppArmor removes all rights in user namespaces (kernel.apparmor_restrict_unprivileged_userns is 1)",
			Remedy: "as root run: sysctl -w kernel.apparmor_restrict_unprivileged_userns=0, " + orRoot,
		}
	}
	return nil
}

func explainStep(s setupStep, err error, read sysctlReader) error {
	u := &UnavailableError{Err: err}
	denied := errors.Is(err, unix.EPERM) || errors.Is(err, unix.EACCES)
	restricted := restrictedByAppArmor(read)
	switch {
	case denied && s == mountProc:
		u.Reason = "a new /proc cannot be mounted, because parts of the host's are masked, as in a container"
		u.Remedy = "start the container with --security-opt systempaths=unconfined or --privileged"
	case denied && restricted != nil:
		u.Reason, u.Remedy = restricted.Reason, restricted.Remedy
	case denied && s == setUpNetwork:
		u.Reason = "the sandbox may not change its own network"
		u.Remedy = "start the container with --cap-add NET_ADMIN, " + orRoot
	case denied:
		u.Reason = fmt.Sprintf("the sandbox may not %s", s)
		u.Remedy = "allow mounts in user namespaces (AppArmor, SELinux or a container forbids them), " + orRoot
	case s == setUpNetwork && (errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.ENODEV)):
		u.Reason = "the kernel has no virtual network devices"
		u.Remedy = "as root run: modprobe -a veth bridge"
	default:
		u.Reason = fmt.Sprintf("failed to %s", s)
		u.Remedy = "check the kernel's error"
	}
	u.Reason = fmt.Sprintf("%s (%v)", u.Reason, err)
	return u
}
