//go:build integration

package adapter

import (
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestOnlyAnAbortedStatementHadNoEffect(t *testing.T) {
	for answer, want := range map[[2]string]bool{
		{"ERROR", "25006"}: true, {"ERROR", "53100"}: true, {"ERROR", "40001"}: true, {"ERROR", "23505"}: true,
		{"PANIC", "58030"}: false, {"PANIC", "53100"}: false, {"FATAL", "53200"}: false, {"FATAL", "57P01"}: false,
		{"ERROR", "08007"}: false, {"ERROR", "40003"}: false, {"ERROR", "XX000"}: false, {"ERROR", "58030"}: false,
	} {
		if got := hadNoEffect(&pgconn.PgError{SeverityUnlocalized: answer[0], Code: answer[1]}); got != want {
			t.Errorf("%v is rolled back: %v, want %v", answer, got, want)
		}
	}
}
