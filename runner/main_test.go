// A race in this package would corrupt a history or a fault.
//ci:race always

package runner

import (
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
