package filecall

import "golang.org/x/sys/unix"

// attributeCall is a system call that sets the mode, the owner, the times or an extended attribute of a file.
type attributeCall struct {
	number      int
	file        position
	flags       int  // the position of the argument that may have AT_SYMLINK_NOFOLLOW; 0 if there is none
	stopsAtLink bool // whatever the flags say
}

func (c attributeCall) followsLink(args [6]uint64) bool {
	return !c.stopsAtLink && (c.flags == 0 || args[c.flags]&unix.AT_SYMLINK_NOFOLLOW == 0)
}

func attributeCalls() []attributeCall {
	var (
		descriptor = position{0, none}
		path       = position{none, 0}
		pathAt     = position{0, 1}
	)
	return []attributeCall{
		{number: sysChmod, file: path},
		{number: unix.SYS_FCHMOD, file: descriptor},
		{number: unix.SYS_FCHMODAT, file: pathAt},
		{number: unix.SYS_FCHMODAT2, file: pathAt, flags: 3},

		{number: sysChown, file: path},
		{number: sysLchown, file: path, stopsAtLink: true},
		{number: unix.SYS_FCHOWN, file: descriptor},
		{number: unix.SYS_FCHOWNAT, file: pathAt, flags: 4},

		{number: sysUtime, file: path},
		{number: sysUtimes, file: path},
		{number: sysFutimesat, file: pathAt},
		{number: unix.SYS_UTIMENSAT, file: pathAt, flags: 3},

		{number: unix.SYS_SETXATTR, file: path},
		{number: unix.SYS_LSETXATTR, file: path, stopsAtLink: true},
		{number: unix.SYS_FSETXATTR, file: descriptor},
		{number: unix.SYS_SETXATTRAT, file: pathAt, flags: 2},
		{number: unix.SYS_REMOVEXATTR, file: path},
		{number: unix.SYS_LREMOVEXATTR, file: path, stopsAtLink: true},
		{number: unix.SYS_FREMOVEXATTR, file: descriptor},
		{number: unix.SYS_REMOVEXATTRAT, file: pathAt, flags: 2},
	}
}

// decodeAttributes ignores the attributes of a symbolic link itself.
func (e *Effect) decodeAttributes(number int) {
	for _, c := range attributeCalls() {
		if c.number != number {
			continue
		}
		path, isNamed := e.pathOrDescriptor(c.file)
		if isNamed && !c.followsLink(e.call.args) && isLink(path) {
			return
		}
		e.Kind = SetsAttributes
		e.File = path
	}
}

func isLink(path string) bool {
	var stat unix.Stat_t
	return unix.Lstat(path, &stat) == nil && stat.Mode&unix.S_IFMT == unix.S_IFLNK
}
