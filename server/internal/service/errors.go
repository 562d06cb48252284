package service

import (
	"errors"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

// Errors that front ends translate into responses.
var (
	ErrNotFound     = store.ErrNotFound
	ErrNotArchived  = errors.New("not found in archive")
	ErrMemoryActive = errors.New("a memory with this id is active")
	ErrNotPending   = errors.New("pending action not found or already decided")
	ErrNotExecuted  = errors.New("approved but execution failed")
	// ErrNoClusterTime means that this process may not remove memories by their age.
	ErrNoClusterTime = errors.New("cannot select by age without the time of the cluster: ask a server that is connected to most nodes")
)

type (
	// AmbiguousPrefixError means that more than one ID begins with a prefix.
	AmbiguousPrefixError = store.AmbiguousPrefixError
	// TitleInUseError means that another memory has the title and namespace.
	TitleInUseError = store.TitleInUseError
)

// InvalidError means that a request breaks a rule. Clients see its message.
type InvalidError struct{ Message string }

func (e *InvalidError) Error() string { return e.Message }

// invalid converts a validation error to an *InvalidError. It returns nil for nil.
func invalid(err error) error {
	if err == nil {
		return nil
	}
	return &InvalidError{err.Error()}
}

// ParameterError names the parameter of the request that an *InvalidError is about. Only HTTP responses contain the name.
// ClientError omits it.
type ParameterError struct {
	Parameter string
	Err       *InvalidError
}

func (e *ParameterError) Error() string { return "invalid " + e.Parameter + ": " + e.Err.Error() }

func (e *ParameterError) Unwrap() error { return e.Err }

// invalidParameter converts a validation error to a *ParameterError. It returns nil for nil.
func invalidParameter(parameter string, err error) error {
	if err == nil {
		return nil
	}
	return &ParameterError{parameter, &InvalidError{err.Error()}}
}

// invalidIfValidation converts err only if it is a validation error.
func invalidIfValidation(err error) error {
	if validation, ok := errors.AsType[*memory.ValidationError](err); ok {
		return invalid(validation)
	}
	return err
}

// ClientError returns the error in the chain of err whose message is meant for clients, or nil. The other texts of the
// chain only help developers.
func ClientError(err error) error {
	for _, find := range []func(error) error{
		findError[*InvalidError], findError[*DeniedError], findError[*UnknownMemoryError], findError[*TitleInUseError],
		findError[*AmbiguousPrefixError], findError[*ForbiddenError], findError[*ApprovalRejectedError],
	} {
		if found := find(err); found != nil {
			return found
		}
	}
	return nil
}

func findError[T error](err error) error {
	if found, ok := errors.AsType[T](err); ok {
		return found
	}
	return nil
}

// ForbiddenError means that the caller may not do something. Clients see its message.
type ForbiddenError struct{ Message string }

func (e *ForbiddenError) Error() string { return e.Message }

// DeniedError means that a namespace's policy forbids an action.
type DeniedError struct {
	Action Action
	Reason string
}

// Error returns the text of ai-memory 0.6.0.
func (e *DeniedError) Error() string { return string(e.Action) + " denied by governance: " + e.Reason }

// UnknownMemoryError means that a request refers to a memory that does not exist.
type UnknownMemoryError struct {
	Role string // "memory", "source memory" or "target memory"
	ID   string
}

// Error returns the text of ai-memory 0.6.0.
func (e *UnknownMemoryError) Error() string { return e.Role + " not found: " + e.ID }

// ApprovalRejectedError means that an approval does not count.
type ApprovalRejectedError struct{ Reason string }

// Error returns the text of ai-memory 0.6.0.
func (e *ApprovalRejectedError) Error() string { return "approve rejected: " + e.Reason }

// QueuedError means that a memory of a batch waits for approval.
type QueuedError struct{ PendingID string }

func (e *QueuedError) Error() string { return "queued for approval: pending_id=" + e.PendingID }

// BatchError means that one memory or link of a batch was not stored.
type BatchError struct {
	Label string // title or ID of the memory
	Err   error  // *DeniedError, *QueuedError or a validation error
}

func (e *BatchError) Error() string { return e.Label + ": " + e.Err.Error() }

func (e *BatchError) Unwrap() error { return e.Err }

// MarshalText makes the error a string in JSON.
func (e *BatchError) MarshalText() ([]byte, error) { return []byte(e.Error()), nil }
