package vdso

import (
	"bytes"
	"encoding/binary"
)

// maxCode bounds the size of the functions in code_amd64.s.
const maxCode = 768

// machineCode returns the memory that begins with the functions in code_amd64.s.
func machineCode() *[maxCode]byte

// Constants of code_amd64.s that newFunctions replaces.
const (
	startConstant  = 0x5354415254535441
	rateConstant   = 0x5241544552415445
	offsetConstant = 0x4f46465345544f46
)

// newFunctions returns the functions of a skewed clock, in the order of functionNames.
func newFunctions(s Skew) [][]byte {
	end := bytes.Repeat([]byte{0xcc}, 8)
	functions := bytes.SplitN(bytes.Clone(machineCode()[:]), end, len(functionNames())+1)[:len(functionNames())]
	for _, f := range functions {
		for constant, value := range map[uint64]int64{
			startConstant:  s.Start.UnixNano(),
			rateConstant:   int64(float64(s.Drift) / 1e9 * (1 << 32)),
			offsetConstant: int64(s.Offset),
		} {
			at := bytes.Index(f, binary.LittleEndian.AppendUint64(nil, constant))
			binary.LittleEndian.PutUint64(f[at:], uint64(value))
		}
	}
	return functions
}
