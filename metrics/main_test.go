// These tests compute a lot in one goroutine.
//ci:race never

package metrics_test

import (
	"flag"
	"math"
	"os"
	"regexp"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
)

var update = flag.Bool("update", false, "update golden files")

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// golden compares text with a file.
func golden(t *testing.T, file string, got []byte) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(recompressHistograms(t, string(want)), string(got)); diff != "" {
		t.Errorf("%s (-want +got):\n%s", file, diff)
	}
}

// recompressHistograms encodes the histograms of a text again, because the bytes of deflate differ between releases of Go.
func recompressHistograms(t *testing.T, text string) string {
	t.Helper()
	return regexp.MustCompile(`HISTF[A-Za-z0-9+/=]+`).ReplaceAllStringFunc(text, func(stored string) string {
		histogram, err := hdrhistogram.DecodePacked([]byte(stored))
		if err != nil {
			t.Fatal(err)
		}
		encoded, err := histogram.Encode()
		if err != nil {
			t.Fatal(err)
		}
		return string(encoded)
	})
}

func diff(t *testing.T, want, got any) {
	t.Helper()
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

// near compares numbers within a tolerance.
func near(t *testing.T, name string, want, got, tolerance float64) {
	t.Helper()
	if math.IsNaN(got) || math.Abs(want-got) > tolerance {
		t.Errorf("%s is %.9f, want %.9f", name, got, want)
	}
}
