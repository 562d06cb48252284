package memory

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// ValidationError reports an invalid field. Its text is that of ai-memory 0.6.0.
type ValidationError struct{ Reason string }

func (e *ValidationError) Error() string { return e.Reason }

func invalid(format string, values ...any) error {
	return &ValidationError{fmt.Sprintf(format, values...)}
}

// ValidateTitle checks a title.
func ValidateTitle(title string) error {
	trimmed := strings.TrimSpace(title)
	switch {
	case trimmed == "":
		return invalid("title cannot be empty")
	case utf8.RuneCountInString(trimmed) > MaxTitle:
		return invalid("title exceeds max length of %d characters", MaxTitle)
	case !isClean(title):
		return invalid("title contains invalid characters")
	}
	return nil
}

// ValidateContent checks the content of a memory.
func ValidateContent(content string) error {
	switch {
	case strings.TrimSpace(content) == "":
		return invalid("content cannot be empty")
	case len(content) > MaxContent:
		return invalid("content exceeds max size of %d bytes", MaxContent)
	case !isClean(content):
		return invalid("content contains invalid characters")
	}
	return nil
}

// ValidateNamespace checks a namespace. Blanks around it count only for its length.
func ValidateNamespace(namespace string) error {
	namespaceError := func(format string, values ...any) error {
		return invalid("namespace "+format, values...)
	}
	name := strings.TrimSpace(namespace)
	switch {
	case name == "":
		return namespaceError("cannot be empty")
	case utf8.RuneCountInString(namespace) > MaxNamespace:
		return namespaceError("exceeds max length of %d characters", MaxNamespace)
	case strings.ContainsAny(name, "\\\x00"):
		return namespaceError("cannot contain backslashes or null bytes")
	case strings.Contains(name, " "):
		return namespaceError("cannot contain spaces (use hyphens or underscores)")
	case !isClean(name):
		return namespaceError("contains invalid control characters")
	case name[0] == '/':
		return namespaceError("cannot start with '/' (normalize input first)")
	case name[len(name)-1] == '/':
		return namespaceError("cannot end with '/' (normalize input first)")
	}
	for segment := range strings.SplitSeq(name, "/") {
		switch segment {
		case "":
			return namespaceError("cannot contain empty segments (e.g. '//')")
		case ".", "..":
			return namespaceError("segments '.' and '..' are not allowed")
		}
	}
	if depth := strings.Count(name, "/") + 1; depth > MaxSegments {
		return namespaceError("depth %d exceeds max of %d", depth, MaxSegments)
	}
	return nil
}

// ValidateSource checks a source from a client.
func ValidateSource(source string) error {
	return oneOf("source", source, maxSource, sources[:])
}

// ValidateRelation checks the relation of a link.
func ValidateRelation(relation string) error {
	return oneOf("relation", relation, maxRelation, relations[:])
}

// ValidateScope checks a scope.
func ValidateScope(scope string) error {
	return oneOf("scope", scope, math.MaxInt, scopes[:])
}

// ValidateTier checks a tier.
func ValidateTier(tier Tier) error {
	if tier.Rank() < 0 {
		return invalid("invalid tier '%s' — must be one of: %s, %s, %s", tier, TierShort, TierMid, TierLong)
	}
	return nil
}

// ValidateAgentID checks an agent id.
func ValidateAgentID(id string) error {
	switch {
	case id == "":
		return invalid("agent_id cannot be empty")
	case len(id) > MaxAgentID:
		return invalid("agent_id exceeds max length of %d bytes", MaxAgentID)
	}
	for _, c := range id {
		if !isAlphanumeric(c) && !strings.ContainsRune("_-:@./", c) {
			return invalid("agent_id contains invalid character '%c' (allowed: alphanumeric, _-:@./)", c)
		}
	}
	return nil
}

// ValidateAgentType checks the type of an agent: one of AgentTypes, or "ai:NAME".
func ValidateAgentType(agentType string) error {
	name, isAI := strings.CutPrefix(agentType, "ai:")
	switch {
	case agentType == "":
		return invalid("agent_type cannot be empty")
	case len(agentType) > MaxAgentType:
		return invalid("agent_type exceeds max length of %d bytes", MaxAgentType)
	case isAI && name == "":
		return invalid("agent_type 'ai:' must include a name (e.g. 'ai:claude-opus-4.7')")
	case isAI && strings.ContainsFunc(name, func(c rune) bool { return !isAlphanumeric(c) && !strings.ContainsRune("_-.", c) }):
		return invalid("agent_type '%s' contains invalid characters in the ai: "+
			"name part (allowed: alphanumeric, _-.)", agentType)
	case isAI || slices.Contains(agentTypes[:], agentType):
		return nil
	}
	return invalid("invalid agent_type '%s' — must be one of: %s (or any ai:<name> form)",
		agentType, strings.Join(agentTypes[:], ", "))
}

// ValidateTags checks tags. The capabilities of an agent follow the same rules.
func ValidateTags(tags []string) error {
	if len(tags) > MaxTags {
		return invalid("too many tags (max %d)", MaxTags)
	}
	for _, tag := range tags {
		trimmed := strings.TrimSpace(tag)
		switch {
		case trimmed == "":
			return invalid("tags cannot contain empty strings")
		case len(trimmed) > MaxTag:
			return invalid("tag '%s...' exceeds max length of %d bytes", TruncateRunes(trimmed, 20), MaxTag)
		case !isClean(trimmed):
			return invalid("tag contains invalid characters")
		}
	}
	return nil
}

// ValidateID checks the id of a memory. It need not be a UUID.
func ValidateID(id string) error {
	switch {
	case strings.TrimSpace(id) == "":
		return invalid("id cannot be empty")
	case len(id) > MaxID:
		return invalid("id exceeds max length of %d bytes", MaxID)
	case !isClean(id):
		return invalid("id contains invalid characters")
	}
	return nil
}

// ValidatePriority checks a priority.
func ValidatePriority(priority int32) error {
	if priority < MinPriority || priority > MaxPriority {
		return invalid("priority must be between %d and %d (got %d)", MinPriority, MaxPriority, priority)
	}
	return nil
}

// ValidateConfidence checks a confidence.
func ValidateConfidence(confidence float64) error {
	switch {
	case math.IsNaN(confidence) || math.IsInf(confidence, 0):
		return invalid("confidence must be a finite number")
	case confidence < 0 || confidence > 1:
		got := strconv.FormatFloat(confidence, 'f', -1, 64)
		return invalid("confidence must be between 0.0 and 1.0 (got %s)", got)
	}
	return nil
}

// ValidateExpiry checks the format of an expires_at. An update may set one in the past.
func ValidateExpiry(expiresAt string) error {
	if _, ok := parseTime(expiresAt); !ok {
		return invalid("expires_at is not valid RFC3339: '%s'", expiresAt)
	}
	return nil
}

// ValidateNewExpiry checks the expires_at of a new memory, which must not be in the past.
func ValidateNewExpiry(expiresAt string, now time.Time) error {
	if err := ValidateExpiry(expiresAt); err != nil {
		return err
	}
	if Instant(expiresAt).Before(now) {
		return invalid("expires_at is in the past")
	}
	return nil
}

func validateTimestamp(field, value string) error {
	if _, ok := parseTime(value); !ok {
		return invalid("%s is not valid RFC3339", field)
	}
	return nil
}

// ValidateTTL checks a time to live in seconds.
func ValidateTTL(seconds int64) error {
	switch {
	case seconds <= 0:
		return invalid("ttl_secs must be positive (got %d)", seconds)
	case seconds > MaxTTL:
		return invalid("ttl_secs exceeds maximum of 1 year")
	}
	return nil
}

// ValidateMetadata checks metadata from a client. Empty metadata is valid.
func ValidateMetadata(raw []byte) error {
	if isEmptyObject(raw) || len(raw) <= MaxMetadata && isCanonical(raw) {
		return nil
	}
	object, err := decodeObject(raw)
	if err != nil {
		return invalid("metadata must be a JSON object")
	}
	return validateObject(object)
}

// validateStoredMetadata checks metadata after a server added agent_id and scope. These keys do not count against the
// size limit, because it is checked before they are added.
func validateStoredMetadata(raw []byte) error {
	err := ValidateMetadata(raw)
	if err == nil {
		return nil
	}
	object, decodeErr := decodeObject(raw)
	if decodeErr != nil {
		return err
	}
	if agentID, ok := object[KeyAgentID].(string); ok && ValidateAgentID(agentID) == nil {
		delete(object, KeyAgentID)
	}
	if scope, ok := object[KeyScope].(string); ok && ValidateScope(scope) == nil {
		delete(object, KeyScope)
	}
	if validateObject(object) != nil {
		return err
	}
	return nil
}

func validateObject(object map[string]any) error {
	compact, err := EncodeJSON(object)
	if err != nil {
		return invalid("metadata must be a JSON object")
	}
	if len(compact) > MaxMetadata {
		return invalid("metadata exceeds max size of %d bytes (got %d)", MaxMetadata, len(compact))
	}
	if levels := depth(object); levels > MaxDepth {
		return invalid("metadata nesting depth exceeds limit of %d (got %d)", MaxDepth, levels)
	}
	return nil
}

func oneOf[T ~string](field string, value T, maxLength int, allowed []T) error {
	switch {
	case strings.TrimSpace(string(value)) == "":
		return invalid("%s cannot be empty", field)
	case len(value) > maxLength:
		return invalid("%s exceeds max length of %d bytes", field, maxLength)
	case slices.Contains(allowed, value):
		return nil
	}
	names := make([]string, len(allowed))
	for i, name := range allowed {
		names[i] = string(name)
	}
	return invalid("invalid %s '%s' — must be one of: %s", field, value, strings.Join(names, ", "))
}

func isClean(text string) bool {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	// A byte below ' ' gets its high bit from the subtraction, and one above '~' has it or gets it from the addition.
	for ; len(text) >= 8; text = text[8:] { // eight bytes at once, while they are between ' ' and '~'
		if chars := binary.LittleEndian.Uint64([]byte(text[:8])); ((chars-' '*ones)|(chars+ones)|chars)&highBits != 0 {
			break
		}
	}
	for i := range len(text) { // most texts have only these characters, and strings.ContainsFunc is several times slower
		if c := text[i]; (c < ' ' || c > '~') && c != '\n' && c != '\t' {
			return !strings.ContainsFunc(text[i:], isForbidden)
		}
	}
	return true
}

func isAlphanumeric(c rune) bool {
	return c >= '0' && c <= '9' || c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z'
}
