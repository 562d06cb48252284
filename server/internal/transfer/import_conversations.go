package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"chaosctl/server/internal/chatexport"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

// ConversationOptions selects conversations of a chat export, and describes the memories made from them.
type ConversationOptions struct {
	Format      string // claude, chatgpt or slack
	Path        string
	MinMessages int // skips shorter conversations

	Namespace string // empty for the format's default
	Tier      memory.Tier
	Lifetimes memory.Lifetimes
	AgentID   string
}

// ConversationResult lists the selected conversations and counts those imported.
type ConversationResult struct {
	Namespace string
	Found     int // conversations with at least one message
	Selected  []ConversationMemory
	Imported  int
	Skipped   int // denied by a policy, or waiting for approval
	Failed    int
	Report
}

// ConversationMemory is a conversation in the form of a memory, or a part of a conversation that is too long for one.
type ConversationMemory struct {
	Title     string
	Content   string
	Messages  int
	Source    string
	createdAt string
	hasTime   bool   // createdAt is from the export
	opening   string // the start of Content, which later messages do not change
}

// PreviewConversations reads a chat export without storing anything.
func PreviewConversations(ctx context.Context, to *service.Service, o ConversationOptions) (ConversationResult, error) {
	format, err := chatexport.ParseFormat(o.Format)
	if err != nil {
		return ConversationResult{}, err
	}
	result := ConversationResult{Namespace: o.Namespace}
	if result.Namespace == "" {
		result.Namespace = format.DefaultNamespace()
	}
	now := time.Now()
	err = format.Read(o.Path, func(c chatexport.Conversation) {
		result.Found++
		if len(c.Messages) < o.MinMessages {
			return
		}
		_, timeErr := memory.ParseTime(c.CreatedAt)
		for i, part := range memory.SplitContent(c.MemoryContent()) {
			m := ConversationMemory{
				Title: c.MemoryTitle(), Content: part, Messages: len(c.Messages), Source: format.Source(),
				createdAt: c.MemoryTime(now), hasTime: timeErr == nil,
			}
			if i == 0 {
				first := chatexport.Conversation{Messages: c.Messages[:1]}.MemoryContent()
				m.opening = part[:min(len(part), len(first))]
			} else {
				m.Title += fmt.Sprintf(" [part %d]", i+1)
				m.opening, _, _ = strings.Cut(part, "\n")
			}
			result.Selected = append(result.Selected, m)
		}
	})
	if err == nil {
		err = assignTitles(ctx, to, result.Namespace, result.Selected)
	}
	if err != nil {
		return ConversationResult{}, err
	}
	return result, nil
}

// ImportConversations stores the conversations that PreviewConversations selects. One that was imported before
// updates its memory.
func ImportConversations(ctx context.Context, to *service.Service, o ConversationOptions) (ConversationResult, error) {
	if err := memory.ValidateAgentID(o.AgentID); err != nil {
		return ConversationResult{}, err
	}
	result, err := PreviewConversations(ctx, to, o)
	if err != nil {
		return result, err
	}
	importer := batchImporter{to: to, agentID: o.AgentID}
	now := time.Now() // the same for all, which keeps them in the order of the export
	for _, c := range result.Selected {
		metadata, err := json.Marshal(map[string]string{"agent_id": o.AgentID, "mined_from": c.Source})
		if err != nil {
			return result, fmt.Errorf("write metadata: %w", err)
		}
		err = importer.add(ctx, memory.Memory{
			ID: memory.NewID(), Tier: o.Tier, Namespace: result.Namespace, Title: c.Title, Content: c.Content, Tags: []string{c.Source},
			Priority: 5, Confidence: 0.8, Source: c.Source, Metadata: metadata,
			CreatedAt: c.createdAt, UpdatedAt: memory.FormatTime(now), ExpiresAt: o.Lifetimes.Expiry(o.Tier, now),
		})
		if err != nil {
			return result, err
		}
	}
	err = importer.finish(ctx, nil)
	result.Imported = importer.imported
	result.Report = importer.report
	for _, e := range result.Refused {
		_, denied := errors.AsType[*service.DeniedError](e)
		_, queued := errors.AsType[*service.QueuedError](e)
		if denied || queued {
			result.Skipped++
		} else {
			result.Failed++
		}
	}
	return result, err
}
