package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

// GroupFilter selects the memories that AutoConsolidate merges.
type GroupFilter struct {
	Namespace *string // nil selects all namespaces without a leading underscore
	ShortOnly bool    // only memories of tier short
	MinCount  int     // minimum size of a group, at least 2
	Caller    string
}

// Group has the memories of one namespace with the same first tag.
type Group struct {
	Namespace string
	Tag       string // empty for memories without tags
	Members   []memory.Memory
}

const (
	maxGroupedPerNamespace = 200 // memories
	maxGroupSize           = 100 // memories that can be merged at once
	maxSummaryContent      = 200 // bytes of each member's content
	maxGroupTitleName      = 400 // bytes of a tag or namespace in a title
)

// ConsolidationGroups returns the groups that AutoConsolidate would merge. A group that is too large
// for one memory is split. Standards of namespaces are left out.
func (s *Service) ConsolidationGroups(ctx context.Context, f GroupFilter) ([]Group, error) {
	namespaces := []string{}
	if f.Namespace != nil {
		namespaces = append(namespaces, *f.Namespace)
	} else {
		counts, err := s.Namespaces(ctx)
		if err != nil {
			return nil, err
		}
		for _, c := range counts {
			if !strings.HasPrefix(c.Name, "_") {
				namespaces = append(namespaces, c.Name)
			}
		}
	}
	standards, err := listRecords(ctx, s, store.RecordQuery{Kind: memory.KindStandard}, memory.DecodeStandard)
	if err != nil {
		return nil, fmt.Errorf("list standards: %w", err)
	}
	q := Query{Limit: maxGroupedPerNamespace}
	if f.ShortOnly {
		q.Tier = new(memory.TierShort)
	}
	var groups []Group
	for _, namespace := range namespaces {
		q.Namespace = &namespace
		memories, err := s.List(ctx, q)
		if err != nil {
			return nil, err
		}
		memories = slices.DeleteFunc(memories, func(m memory.Memory) bool {
			return slices.ContainsFunc(standards, func(standard memory.Standard) bool { return standard.StandardID == m.ID })
		})
		groups = append(groups, groupByTag(namespace, memories, max(2, f.MinCount))...)
	}
	return groups, nil
}

func groupByTag(namespace string, memories []memory.Memory, minCount int) (groups []Group) {
	for _, m := range memories {
		tag := ""
		if len(m.Tags) > 0 {
			tag = m.Tags[0]
		}
		i := slices.IndexFunc(groups, func(g Group) bool { return g.Tag == tag && g.canAdd(m) })
		if i < 0 {
			i, groups = len(groups), append(groups, Group{Namespace: namespace, Tag: tag})
		}
		groups[i].Members = append(groups[i].Members, m)
	}
	return slices.DeleteFunc(groups, func(g Group) bool { return len(g.Members) < minCount })
}

// canAdd reports whether the group and m fit into one memory.
func (g Group) canAdd(m memory.Memory) bool {
	larger := Group{Members: append(slices.Clone(g.Members), m)}
	_, err := memory.Consolidate(larger.Members, memory.Consolidation{AgentID: m.AgentID()}, time.Time{})
	return err == nil && len(larger.Members) <= maxGroupSize && len(larger.summary()) <= memory.MaxContent
}

// AutoConsolidate merges each group into one memory that lists the contents of its members. It returns
// the number of merged memories. It stops at the first error.
func (s *Service) AutoConsolidate(ctx context.Context, f GroupFilter) (merged int, err error) {
	groups, err := s.ConsolidationGroups(ctx, f)
	if err != nil {
		return 0, err
	}
	for _, g := range groups {
		if err := s.consolidateGroup(ctx, g, f.Caller); err != nil {
			return merged, fmt.Errorf("consolidate %d memories of %s: %w", len(g.Members), g.Namespace, err)
		}
		merged += len(g.Members)
	}
	return merged, nil
}

func (s *Service) consolidateGroup(ctx context.Context, g Group, caller string) error {
	r := ConsolidateRequest{
		Namespace: g.Namespace, Tier: memory.TierLong, Source: memory.SourceAutoConsolidate, Caller: caller, Summary: g.summary(),
		IsGenerated: true,
	}
	for _, m := range g.Members {
		r.IDs = append(r.IDs, m.ID)
	}
	name := g.Tag
	if name == "" {
		name = g.Namespace
	}
	title := fmt.Sprintf("Consolidated: %s (%d memories)", clip.Head(name, maxGroupTitleName), len(g.Members))
	r.Title = title
	for n := 2; ; n++ {
		_, err := s.Consolidate(ctx, r)
		if _, ok := errors.AsType[*TitleInUseError](err); !ok {
			return err
		}
		r.Title = fmt.Sprintf("%s #%d", title, n)
	}
}

func (g Group) summary() string {
	lines := make([]string, len(g.Members))
	for i, m := range g.Members {
		lines[i] = "- " + m.Title + ": " + clip.Head(m.Content, maxSummaryContent)
	}
	return strings.Join(lines, "\n")
}
