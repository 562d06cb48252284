package memory

import "time"

// ValidateNew checks a memory from a client before the server assigns its id, times and agent_id. ttl is in seconds,
// or nil. It returns the *ValidationError of the first invalid field.
func ValidateNew(m Memory, ttl *int64, now time.Time) error {
	if err := validateFields(m); err != nil {
		return err
	}
	if m.ExpiresAt != nil {
		if err := ValidateNewExpiry(*m.ExpiresAt, now); err != nil {
			return err
		}
	}
	if ttl != nil {
		if err := ValidateTTL(*ttl); err != nil {
			return err
		}
	}
	return ValidateMetadata(m.Metadata)
}

// ValidateStored checks a complete memory from an import or from another node. It also accepts the sources that only
// servers write, and any agent_id and scope in the metadata.
func ValidateStored(m Memory) error {
	if err := ValidateID(m.ID); err != nil {
		return err
	}
	if isServerSource(m.Source) {
		m.Source = SourceSystem
	}
	if err := validateFields(m); err != nil {
		return err
	}
	if err := firstError(
		validateTimestamp("created_at", m.CreatedAt), validateTimestamp("updated_at", m.UpdatedAt),
		validateOptionalTimestamp("last_accessed_at", m.LastAccessedAt), validateOptionalTimestamp("expires_at", m.ExpiresAt),
	); err != nil {
		return err
	}
	if m.AccessCount < 0 {
		return invalid("access_count cannot be negative")
	}
	return validateStoredMetadata(m.Metadata)
}

func validateFields(m Memory) error {
	return firstError(
		ValidateTier(m.Tier),
		ValidateTitle(m.Title),
		ValidateContent(m.Content),
		ValidateNamespace(m.Namespace),
		ValidateSource(m.Source),
		ValidateTags(m.Tags),
		ValidatePriority(m.Priority),
		ValidateConfidence(m.Confidence),
	)
}

func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// ValidateLink checks a link between two memories.
func ValidateLink(source, target, relation string) error {
	if err := firstError(ValidateID(source), ValidateID(target), ValidateRelation(relation)); err != nil {
		return err
	}
	if source == target {
		return invalid("cannot link a memory to itself")
	}
	return nil
}

// ValidateConsolidation checks a request to merge memories into one.
func ValidateConsolidation(ids []string, title, summary, namespace string) error {
	switch {
	case len(ids) < MinConsolidated:
		return invalid("need at least %d memory IDs to consolidate", MinConsolidated)
	case len(ids) > MaxConsolidated:
		return invalid("cannot consolidate more than %d memories at once", MaxConsolidated)
	}
	seen := make(map[string]bool, len(ids))
	for _, id := range ids {
		if err := ValidateID(id); err != nil {
			return err
		}
		if seen[id] {
			return invalid("duplicate memory ID: %s", id)
		}
		seen[id] = true
	}
	return firstError(ValidateTitle(title), ValidateContent(summary), ValidateNamespace(namespace))
}

func validateOptionalTimestamp(field string, value *string) error {
	if value == nil {
		return nil
	}
	return validateTimestamp(field, *value)
}
