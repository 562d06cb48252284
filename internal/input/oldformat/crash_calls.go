package oldformat

import (
	"maps"
	"regexp"

	"chaosctl/internal/input/faultexpr"
)

// AnyCall lists the calls that crash_at(call=any) counted in 353e685b.
const AnyCall = "sync+rename+unlink+truncate"

var unnumberedWriter = regexp.MustCompile(`^chaosctl (devel|v0\.0\.0-|v?0\.4\.)`) // 353e685b did not know its version

// Drawn returns the drawn parameters of a fault window, so that they mean today what they meant to the build that wrote them.
func Drawn(writtenBy, fault string, drawn map[string]string) map[string]string {
	f := faultexpr.Read(fault)
	statesAnyCall := f.Kind == "crash_at" && f.Param("call") == "any"
	if !unnumberedWriter.MatchString(writtenBy) || drawn["call"] != "any" && !statesAnyCall {
		return drawn
	}
	converted := map[string]string{}
	maps.Copy(converted, drawn)
	converted["call"] = AnyCall
	return converted
}
