// The detector would compile the NATS server for minutes.
//ci:race never

package natsengine

import (
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
