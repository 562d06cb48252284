package check

import (
	"fmt"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func lostMessages(c *model.Model, q queueLog) metrics.Finding {
	promised := c.Expectations.Guarantees
	gating := promised.AtLeastOnce || promised.ExactlyOnce
	var lost, unproven violations
	acked, all := 0, 0 // all has the markers too, like the count of the record
	for _, m := range q.messages {
		if m.isAcked() {
			all++
		}
		if !m.isAcked() || m.sent.IsMarker || !c.Holds(m.enqueue, history.Unbounded) {
			continue
		}
		acked++
		lacking := slices.DeleteFunc(slices.Clone(q.groups), func(group string) bool {
			return slices.ContainsFunc(m.deliveries, func(d delivery) bool { return d.group == group && d.end != history.Abandoned })
		})
		if i := slices.IndexFunc(lacking, func(group string) bool { return q.hasDrained(group, m) }); i >= 0 {
			lost.addMissing(m, lacking[i])
		} else if len(lacking) > 0 {
			unproven.addMissing(m, lacking[0])
		}
	}
	f := withNumber(pass(gating), "messages", 0)
	switch skipped := skippedRecords(c, q); {
	case lost.count > 0:
		f = withNumber(lost.finding(gating, counted(c.History, "%d of %d", "acknowledged messages are lost"), all), metrics.LostNumber, lost.count)
	case skipped.count > 0:
		f = skipped.finding(gating, "%d records reached only some of the groups")
	case !q.isDrained && unproven.count > 0:
		f = inconclusive(gating, "%s; %d checked messages were not consumed; %s; if consumers need longer, raise guarantees.redelivery",
			notDrained, unproven.count, unproven.first)
	case !q.isDrained:
		f = inconclusive(gating, notDrained)
	case acked == 0:
		f = inconclusive(gating, "no message was acknowledged that must still exist")
	}
	return withNumber(f, "acked", acked)
}

// addMissing adds a message that a group has not consumed.
func (v *violations) addMissing(m *message, group string) {
	to := ""
	if group != "" {
		to = " to group " + group
	}
	switch own := m.deliveriesTo(group); {
	case len(own) > 0:
		v.add(fmt.Sprintf("%s was not delivered again%s, although no consumer acknowledged it", m.label(), to), m.enqueue, own[len(own)-1].Operation)
	case len(m.deliveries) > 0:
		v.add(fmt.Sprintf("%s was never delivered%s, although group %s got it", m.label(), to, m.deliveries[0].group), m.enqueue, m.deliveries[0].Operation)
	default:
		v.add(fmt.Sprintf("%s was never delivered%s", m.label(), to), m.enqueue)
	}
}

// skippedRecords finds records that one group got and another has passed over. They are in the log even without an acknowledgement.
func skippedRecords(c *model.Model, q queueLog) (skipped violations) {
	kept := slices.DeleteFunc(slices.Clone(q.sightings), func(s recordSighting) bool {
		return s.group == "" || s.enqueue == nil || !c.KeepsOffset(s.enqueue, history.Unbounded)
	})
	highest, isCounted := map[groupPartition]int64{}, map[*message]bool{}
	for _, s := range kept {
		key := groupPartition{s.group, s.partition}
		highest[key] = max(highest[key], s.offset)
	}
	for _, s := range kept {
		if s.enqueue.Outcome != history.Unknown || s.sent.IsMarker {
			continue
		}
		for _, group := range q.groups {
			isPassed := q.hasDrained(group, s.message) && highest[groupPartition{group, s.partition}] > s.offset
			if isPassed && !isCounted[s.message] && len(s.deliveriesTo(group)) == 0 {
				isCounted[s.message] = true
				skipped.addMissing(s.message, group)
			}
		}
	}
	return skipped
}
