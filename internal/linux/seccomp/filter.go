package seccomp

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// Match selects a system call. It can also test the lower half of one argument, either for some bits or for a value.
type Match struct {
	Number   uint32
	Argument uint32 `json:",omitempty"` // its position, from 0
	AnyBit   uint32 `json:",omitempty"`
	Equals   uint32 `json:",omitempty"`
}

// Selects reports whether the kernel would report a call because of this match.
func (m Match) Selects(call Call) bool {
	switch argument := uint32(call.Args[m.Argument]); {
	case int(m.Number) != call.Number:
		return false
	case m.Equals != 0:
		return argument == m.Equals
	default:
		return m.AnyBit == 0 || argument&m.AnyBit != 0
	}
}

// Offsets in struct seccomp_data.
const (
	offsetNumber    = 0
	offsetArch      = 4
	offsetArguments = 16
	argumentSize    = 8
)

// Instructions of classic BPF.
const (
	load         = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
	jumpIfEqual  = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	jumpIfAnyBit = unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K
	ret          = unix.BPF_RET | unix.BPF_K
)

// handoverMark is an unused fourth argument of the sendmsg that hands the listener over. The filter must allow that call, because no
// process listens yet.
const handoverMark = 0x5ecc0de1

// compile returns a program that reports the matching system calls and allows all others.
func compile(o Options) []unix.SockFilter {
	foreign := uint32(unix.SECCOMP_RET_ALLOW)
	if o.ReportsForeign {
		foreign = unix.SECCOMP_RET_USER_NOTIF
	}
	program := []unix.SockFilter{
		{Code: load, K: offsetArch},
		{Code: jumpIfEqual, K: arch(), Jt: 1},
		{Code: ret, K: foreign},
		{Code: load, K: offsetNumber},
	}
	handover := Match{Number: unix.SYS_SENDMSG, Argument: 3, Equals: handoverMark}
	program = append(program, handover.compile(unix.SECCOMP_RET_ALLOW)...)
	for _, m := range o.Matches {
		program = append(program, m.compile(unix.SECCOMP_RET_USER_NOTIF)...)
	}
	return append(program, unix.SockFilter{Code: ret, K: unix.SECCOMP_RET_ALLOW})
}

// compile expects the number of the call in the accumulator, and leaves it there.
func (m Match) compile(action uint32) []unix.SockFilter {
	body := []unix.SockFilter{{Code: ret, K: action}}
	if m.AnyBit != 0 || m.Equals != 0 {
		test := unix.SockFilter{Code: jumpIfAnyBit, K: m.AnyBit, Jf: 1}
		if m.Equals != 0 {
			test = unix.SockFilter{Code: jumpIfEqual, K: m.Equals, Jf: 1}
		}
		body = []unix.SockFilter{
			{Code: load, K: offsetArguments + m.Argument*argumentSize},
			test,
			{Code: ret, K: action},
			{Code: load, K: offsetNumber},
		}
	}
	return append([]unix.SockFilter{{Code: jumpIfEqual, K: m.Number, Jf: uint8(len(body))}}, body...)
}

func arch() uint32 {
	if runtime.GOARCH == "arm64" {
		return unix.AUDIT_ARCH_AARCH64
	}
	return unix.AUDIT_ARCH_X86_64
}
