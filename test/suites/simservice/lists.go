package simservice

import (
	"fmt"
	"slices"
	"strconv"

	"chaosctl/metrics/history"
)

const listKeys = 5

// list returns the appends to a key among the transactions that count.
func (s *simulation) list(key int, counts func(*entry) bool) []int {
	list := []int{}
	for _, e := range s.log {
		for _, step := range e.steps {
			if step.Key == key && counts(e) {
				list = append(list, step.Value)
			}
		}
	}
	return list
}

func isStored(e *entry) bool { return e.stored != 0 }

// transact reads a list, and appends to two unless the request only reads.
func (s *simulation) transact(r *request) {
	read := history.Step{IsRead: true, Key: s.IntN(listKeys)}
	if r.Kind == history.Write {
		r.steps = []history.Step{{Key: s.IntN(listKeys), Value: 2 * r.Index}, {Key: s.IntN(listKeys), Value: 2*r.Index + 1}}
	}
	switch r.Outcome {
	case history.Refused:
		s.aborted = append(s.aborted, r.steps...)
	case history.OK:
		read.List = s.list(read.Key, isStored)
		i := slices.IndexFunc(s.aborted, func(a history.Step) bool { return a.Key == read.Key })
		if s.bug == readsAborted && i >= 0 && r.Kind == history.Write && s.losses(&r.entry) == 0 {
			read.List, r.Returned = append(read.List, s.aborted[i].Value), s.now
			s.reveal(true)
		}
	}
	r.Data = history.FormatSteps(append([]history.Step{read}, r.steps...))
}

func (s *simulation) listLists(sources nodeSet) (rows []history.Row) {
	for key := range listKeys {
		if list := s.list(key, func(e *entry) bool { return e.shown&sources != 0 }); len(list) > 0 {
			rows = append(rows, history.Row{Key: strconv.Itoa(key), Hash: fmt.Sprint(list)})
		}
	}
	return rows
}

func (s *simulation) readAllLists() {
	if !s.canWork() {
		return
	}
	if s.bug == losesAppend {
		if e := s.victim(isStored); e != nil {
			e.drop(allNodes)
			s.reveal(true)
		}
	}
	var steps []history.Step
	for key := range listKeys {
		steps = append(steps, history.Step{IsRead: true, Key: key, List: s.list(key, isStored)})
	}
	s.sendLast(history.FormatSteps(steps), history.FinalRead)
}

// sendLast adds a read after all clients have finished.
func (s *simulation) sendLast(data, id string) {
	s.h.Operations = append(s.h.Operations, history.Operation{
		Index: len(s.h.Operations), Node: s.running()[0], Kind: history.Read, Probe: true, Outcome: history.OK, Data: data, ID: id,
		Invoked: s.pass(blur), Sent: s.pass(0), Returned: s.pass(blur),
	})
}
