package oldformat

import (
	"maps"
	"regexp"
)

// AnyCall lists the calls that crash_at(call=any) counted in 353e685b.
const AnyCall = "sync+rename+unlink+truncate"

var (
	unnumberedWriter = regexp.MustCompile(`^chaosctl (devel|v0\.0\.0-|v?0\.4\.)`) // 353e685b did not know its version
	crashAtAnyCall   = regexp.MustCompile(`^crash_at\((.*,)?call=any[,)]`)
)

// Drawn returns the drawn parameters of a fault window, so that they mean today what they meant to the build that wrote them.
func Drawn(writtenBy, fault string, drawn map[string]string) map[string]string {
	if !unnumberedWriter.MatchString(writtenBy) || drawn["call"] != "any" && !crashAtAnyCall.MatchString(fault) {
		return drawn
	}
	converted := map[string]string{}
	maps.Copy(converted, drawn)
	converted["call"] = AnyCall
	return converted
}
