#include "textflag.h"

// These functions replace those of the vDSO. They run in other processes, so they must not refer to any symbol. They follow the
// C calling convention and change only registers that a called function may change. Apply replaces the constants below.

#define START  $0x5354415254535441 // wall clock time in nanoseconds at which the drift begins
#define RATE   $0x5241544552415445 // nanoseconds gained per nanosecond, times 2^32
#define OFFSET $0x4f46465345544f46 // nanoseconds

#define NANOSECONDS_PER_SECOND $1000000000

// SKEW turns the time R8, in nanoseconds, into seconds AX and nanoseconds DX of the skewed clock.
#define SKEW \
	MOVQ  START, R9   \
	MOVQ  R8, AX      \
	SUBQ  R9, AX      \
	MOVQ  RATE, R9    \
	IMULQ R9          \
	SHRQ  $32, DX, AX \
	ADDQ  R8, AX      \
	MOVQ  OFFSET, R9  \
	ADDQ  R9, AX      \
	XORL  DX, DX      \
	MOVL  NANOSECONDS_PER_SECOND, R9 \
	DIVQ  R9

// END_OF_FUNCTION separates the functions.
#define END_OF_FUNCTION \
	BYTE $0xcc; BYTE $0xcc; BYTE $0xcc; BYTE $0xcc; \
	BYTE $0xcc; BYTE $0xcc; BYTE $0xcc; BYTE $0xcc

TEXT functions<>(SB), NOSPLIT|NOFRAME, $0-0
	// int clock_gettime(clockid_t DI, struct timespec *SI)
	MOVL  $228, AX
	SYSCALL
	TESTQ AX, AX
	JNE   gettimeDone
	CMPL  DI, $0 // CLOCK_REALTIME
	JEQ   gettimeSkew
	CMPL  DI, $5 // CLOCK_REALTIME_COARSE
	JNE   gettimeDone

gettimeSkew:
	MOVQ  0(SI), R8
	IMULQ NANOSECONDS_PER_SECOND, R8
	ADDQ  8(SI), R8
	SKEW
	MOVQ  AX, 0(SI)
	MOVQ  DX, 8(SI)
	XORL  AX, AX

gettimeDone:
	RET
	END_OF_FUNCTION

	// int gettimeofday(struct timeval *DI, struct timezone *SI)
	MOVL  $96, AX
	SYSCALL
	TESTQ AX, AX
	JNE   timeofdayDone
	TESTQ DI, DI
	JEQ   timeofdayDone
	MOVQ  0(DI), R8
	IMULQ $1000000, R8
	ADDQ  8(DI), R8
	IMULQ $1000, R8
	SKEW
	MOVQ  AX, 0(DI)
	MOVQ  DX, AX
	XORL  DX, DX
	MOVL  $1000, R9
	DIVQ  R9
	MOVQ  AX, 8(DI)
	XORL  AX, AX

timeofdayDone:
	RET
	END_OF_FUNCTION

	// time_t time(time_t *DI)
	MOVQ  DI, R10
	XORL  DI, DI // CLOCK_REALTIME
	LEAQ  -16(SP), SI // in the red zone
	MOVL  $228, AX
	SYSCALL
	MOVQ  0(SI), R8
	IMULQ NANOSECONDS_PER_SECOND, R8
	ADDQ  8(SI), R8
	SKEW
	TESTQ R10, R10
	JEQ   timeDone
	MOVQ  AX, 0(R10)

timeDone:
	RET
	END_OF_FUNCTION

// func machineCode() *[maxCode]byte
TEXT ·machineCode(SB), NOSPLIT, $0-8
	LEAQ functions<>(SB), AX
	MOVQ AX, ret+0(FP)
	RET
