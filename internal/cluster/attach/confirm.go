package attach

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"chaosctl/internal/input/userpath"
)

// ErrUnconfirmed reports that the user has not yet allowed faults on a service.
var ErrUnconfirmed = errors.New("the first run on an existing service must be confirmed")

// Consent says whether the user allows changes to a service.
type Consent int

// The states of Consent.
const (
	AsStored Consent = iota // if an earlier run was confirmed
	Given
	Withheld // in a dry run
)

// confirmation returns the file that records a confirmation. It holds for the same hosts, addresses and commands only.
func (s *Survey) confirmation() (string, error) {
	if s.subject == nil {
		return "", ErrUnconfirmed
	}
	state, _ := userpath.Expand(os.Getenv("XDG_STATE_HOME")) // without a home, the default fails too
	if !filepath.IsAbs(state) {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		state = filepath.Join(home, ".local", "state")
	}
	content, err := json.Marshal(s.subject)
	return filepath.Join(state, "chaosctl", "confirmed", fmt.Sprintf("%x", sha256.Sum256(content))), err
}

// IsConfirmed reports whether this user has confirmed a run on these nodes before.
func (s *Survey) IsConfirmed() bool {
	path, err := s.confirmation()
	if err == nil {
		_, err = os.Stat(path)
	}
	return err == nil
}

// Confirm records that the user allows runs on these nodes. If that fails, the next run asks again.
func (s *Survey) Confirm() {
	if path, err := s.confirmation(); err == nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = os.WriteFile(path, nil, 0o600)
	}
}
