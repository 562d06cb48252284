package tracer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
)

const holderProgram = "hold-thread"

// Holder stops a single thread at the end of a system call. It traces no other thread, and that one only from the start of the call.
type Holder struct {
	// Close lets the thread go on. It can be called again.
	Close func()

	threads *json.Encoder
	reports *json.Decoder
}

// holderReport is the answer of the holder's process to a thread. A second one follows unless it has a refusal.
type holderReport struct {
	Refusal string `json:",omitempty"`
	IsHeld  bool   `json:",omitempty"`
}

// StartHolder starts the process of a holder. It also ends with this process.
func StartHolder() (*Holder, error) {
	cmd := cluster.Self(holderProgram)
	stdin, stdout, err := startWithPipes(cmd)
	if err != nil {
		return nil, err
	}
	return &Holder{Close: sync.OnceFunc(func() { kill(cmd) }), threads: json.NewEncoder(stdin), reports: json.NewDecoder(stdout)}, nil
}

// kill ends a tracer that has changed nothing in its tracee. The kernel then detaches it.
func kill(cmd *exec.Cmd) {
	_ = cmd.Process.Kill() // it may have ended
	_ = cmd.Wait()
}

// Hold traces a thread that waits for its filter, and then calls proceed, which must let the call run. It reports whether the call has
// succeeded. If so, the thread stays stopped until Close. Otherwise call Dismiss before the next Hold.
func (h *Holder) Hold(thread int, proceed func()) (isHeld bool, err error) {
	var seized, ended holderReport
	_ = h.threads.Encode(thread) // if it fails, so does the read
	err = h.reports.Decode(&seized)
	proceed()
	if err == nil && seized.Refusal != "" {
		return false, errors.New(seized.Refusal)
	}
	if err == nil {
		err = h.reports.Decode(&ended)
	}
	if err != nil {
		return false, fmt.Errorf("the tracer has ended: %w", err)
	}
	return ended.IsHeld, nil
}

// Dismiss detaches from a thread whose call has failed.
func (h *Holder) Dismiss() { _ = h.threads.Encode(0) } // the next Hold reports a holder that has ended

// holdThreads serves a Holder until its input ends.
func holdThreads(_ context.Context, _ []string, in io.Reader, out io.Writer) error {
	threads := make(chan int)
	go func() { // ends with the process
		runtime.LockOSThread()
		reports := json.NewEncoder(out)
		for thread := range threads {
			holdThread(thread, func(r holderReport) { _ = reports.Encode(r) }) // without a reader, the input ends too
			<-threads                                                          // Dismiss
			_ = unix.PtraceDetach(thread)                                      // it may have ended
		}
	}()
	decodeAll(json.NewDecoder(in), func(thread int) { threads <- thread })
	return nil
}

func holdThread(thread int, report func(holderReport)) {
	err := ptrace(unix.PTRACE_SEIZE, thread, 0, 0)
	if s := readStatus(thread); err != nil && s.isAlive {
		report(holderReport{Refusal: refusal(s, err)})
		return
	}
	_ = unix.PtraceInterrupt(thread) // it takes effect once the call returns; the thread may have ended
	report(holderReport{})
	if !awaitStop(thread) {
		report(holderReport{})
		return
	}
	if result, ok := callResult(thread); !ok || result < 0 {
		report(holderReport{})
		return
	}
	report(holderReport{IsHeld: true})
	awaitStop(thread) // a killed process can only end once its tracer has seen that
}

// awaitStop returns false if the thread has ended instead.
func awaitStop(thread int) bool {
	var status unix.WaitStatus
	var err error = unix.EINTR
	for errors.Is(err, unix.EINTR) {
		_, err = unix.Wait4(thread, &status, unix.WALL, nil)
	}
	return err == nil && status.Stopped()
}

// callResult returns the result of the system call after which a thread has stopped.
func callResult(thread int) (result int64, ok bool) {
	const generalRegisters = 1 // NT_PRSTATUS
	position := 0              // of x0 in struct user_pt_regs
	if runtime.GOARCH == "amd64" {
		position = 10 // of rax in struct user_regs_struct
	}
	var registers [64]int64
	into := unix.Iovec{Base: (*byte)(unsafe.Pointer(&registers))}
	into.SetLen(int(unsafe.Sizeof(registers)))
	_, _, errno := unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_GETREGSET, uintptr(thread), generalRegisters, uintptr(unsafe.Pointer(&into)), 0, 0)
	return registers[position], errno == 0
}
