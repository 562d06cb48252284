package cycle

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strconv"
)

// Seed determines every random choice of a campaign. Its text has 16 hex digits.
type Seed uint64

// ParseSeed reads 1 to 16 hex digits.
func ParseSeed(text string) (Seed, error) {
	n, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		return 0, fmt.Errorf("seed %q must have 1 to 16 hex digits", text)
	}
	return Seed(n), nil
}

// String returns 16 hex digits.
func (s Seed) String() string { return fmt.Sprintf("%016x", uint64(s)) }

// MarshalText implements encoding.TextMarshaler.
func (s Seed) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Seed) UnmarshalText(text []byte) (err error) {
	*s, err = ParseSeed(string(text))
	return err
}

// purpose names the use of a random stream. Separate streams keep one decision from shifting
// the others.
type purpose string

const (
	forMoment purpose = "moment" // when the fault is injected
	forFault  purpose = "fault"  // the fault's own choices
	forValues purpose = "values" // the workload
)

// stream returns the random stream for one purpose in one attempt of one cycle.
func (s Seed) stream(fault string, cycle, attempt int, p purpose) *rand.Rand {
	sum := sha256.Sum256(fmt.Appendf(nil, "chaosctl/1 %v %s %d %d %s", s, fault, cycle, attempt, p))
	return rand.New(rand.NewPCG(binary.BigEndian.Uint64(sum[:8]), binary.BigEndian.Uint64(sum[8:16])))
}
