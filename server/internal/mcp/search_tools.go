package mcp

import (
	"context"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

func (s *Server) recall(ctx context.Context, c toolCall) (any, error) {
	if _, err := s.service.RunGC(ctx); err != nil {
		return nil, err
	}
	q := service.SearchQuery{
		Query: service.Query{
			Namespace: c.text("namespace"), Tag: c.nonEmptyText("tags"), Since: c.text("since"), Until: c.text("until"),
			Limit: c.count("limit", service.DefaultRecallLimit),
		},
		Text: c.requiredText("context"), AsAgent: c.text("as_agent"),
	}
	var budget *uint64
	if n := c.integer("budget_tokens"); n != nil && *n >= 0 {
		tokens := uint64(*n)
		budget = &tokens
	}
	var recalled service.RecallResult
	if strings.TrimSpace(q.Text) != "" {
		var err error
		if recalled, err = s.service.Recall(ctx, q, budget); err != nil {
			return nil, err
		}
	}
	standards, err := s.service.StandardMemories(ctx, q.Namespace)
	if err != nil {
		return nil, err
	}
	p := page{key: "memories", scores: []float64{}, standards: standards}
	for _, m := range recalled.Memories {
		if !service.ContainsMemory(standards, m.ID) {
			p.memories, p.scores = append(p.memories, m.Memory), append(p.scores, m.Score)
		}
	}
	p.meta = []metaField{{"count", len(p.memories)}, {"mode", "keyword"}, {"tokens_used", recalled.Tokens}}
	if budget != nil {
		p.meta = append(p.meta, metaField{"budget_tokens", *budget})
	}
	return p.format(c), nil
}

func (s *Server) search(ctx context.Context, c toolCall) (any, error) {
	q := service.SearchQuery{Query: listQuery(c, service.DefaultSearchLimit), Text: c.requiredText("query"), AsAgent: c.text("as_agent")}
	var found []memory.Memory
	if strings.TrimSpace(q.Text) != "" {
		var err error
		if found, err = s.service.Search(ctx, q); err != nil {
			return nil, err
		}
	}
	return page{key: "results", memories: found, meta: []metaField{{"count", len(found)}}}.format(c), nil
}

func (s *Server) list(ctx context.Context, c toolCall) (any, error) {
	found, err := s.service.List(ctx, listQuery(c, service.DefaultListLimit))
	if err != nil {
		return nil, err
	}
	return page{key: "memories", memories: found, meta: []metaField{{"count", len(found)}}}.format(c), nil
}

// listQuery reads the arguments that memory_list and memory_search share.
func listQuery(c toolCall, defaultLimit int) service.Query {
	return service.Query{
		Namespace: c.text("namespace"), Tier: c.knownTier(), AgentID: c.nonEmptyText("agent_id"), Limit: c.count("limit", defaultLimit),
	}
}

func (s *Server) startSession(ctx context.Context, c toolCall) (any, error) {
	session, err := s.service.StartSession(ctx, c.text("namespace"), c.count("limit", service.DefaultSessionLimit))
	if err != nil {
		return nil, err
	}
	p := page{
		key: "memories", memories: session.Memories, scores: make([]float64, len(session.Memories)), standards: session.Standards,
		meta: []metaField{{"count", len(session.Memories)}, {"mode", "session_start"}},
	}
	if s.options.Model != nil && len(session.Memories) > 0 {
		var texts []string
		for _, m := range session.Memories {
			texts = append(texts, clip.Head(m.Title+": "+m.Content, memory.MaxContent/len(session.Memories)))
		}
		summary, err := s.options.Model.Summarize(ctx, texts)
		if err != nil { // the summary is optional
			s.options.Logger.Warn("cannot summarize session", "error", err)
		} else {
			p.summary = summary
		}
	}
	return p.format(c), nil
}
