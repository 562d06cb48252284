package rows_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster/feed"
	"chaosctl/internal/input/opkey"
	"chaosctl/runner/sweep/rows"
)

// changesOf reads the changes of a run, one in each line: a table, the old row or -, an arrow, and the new row or -. A worker's line
// begins with "late". KEY stands for the key of the run, ID for its number, and PREVIOUS for the one before.
func changesOf(t *testing.T, text string, run int) (all []rows.Change) {
	t.Helper()
	stored := time.Date(2027, 1, 9, 12, 0, run, 0, time.UTC)
	text = strings.NewReplacer(
		"KEY", fmt.Sprint("chaos-c1.", run), "ID", fmt.Sprint(100+run), "PREVIOUS", fmt.Sprint(99+run),
		"NOW", stored.Format(time.DateTime), "'", `"`,
	).Replace(text)
	for line := range strings.Lines(text) {
		var c rows.Change
		line, c.IsLate = strings.CutPrefix(strings.TrimSpace(line), "late ")
		var sides string
		c.Table, sides, _ = strings.Cut(line, " ")
		c.Class = map[string]feed.Class{"charges": feed.Object, "mails": feed.Message}[c.Table]
		before, after, _ := strings.Cut(sides, " > ")
		for row, side := range map[*rows.Row]string{&c.Old: before, &c.New: after} {
			var err error
			if side != "-" {
				*row, _, err = rows.Parse([]byte(side), opkey.NewFinder("chaos-c1"), stored)
			}
			if err != nil {
				t.Fatalf("%s: %v", line, err)
			}
		}
		c.Identify([]string{"id"})
		all = append(all, c)
	}
	return all
}

func TestJudge(t *testing.T) {
	const (
		order    = "orders - > {'id':ID,'key':'KEY','status':'new','total':80,'at':'NOW'}\n"
		second   = "orders - > {'id':9ID,'key':'KEY','status':'new','total':80,'at':'NOW'}\n"
		item     = "items - > {'id':ID,'order_id':ID,'count':2}\n"
		stock    = "stock {'id':1,'left':ID9} > {'id':1,'left':ID7}\n"
		audit    = "audit_log - > {'id':ID,'what':'ordered'}\n"
		paid     = "late orders {'id':ID,'status':'new'} > {'id':ID,'status':'paid'}\n"
		job      = "jobs - > {'id':ID,'key':'KEY','attempts':0}\n"
		attempt  = "late jobs {'id':ID,'attempts':0} > {'id':ID,'attempts':1}\n"
		lock     = "locks - > {'id':'tID','name':'shop','renewed':'NOW'}\n"
		unlock   = "locks {'id':'tID'} > -\n"
		hold     = "holds - > {'id':'tID','order_id':ID}\n"
		vote     = "polls {'id':1,'votes':ID1,'last':'a'} > {'id':1,'votes':ID2,'last':'KEY'}\n"
		nextVote = "polls {'id':1,'votes':ID2,'last':'KEY'} > {'id':1,'votes':ID3,'last':'KEY-b'}\n"
		paidAt   = "orders {'id':ID} > {'id':ID,'paid_at':'NOW'}\n"
		cursor   = "shops {'id':1,'last':PREVIOUS} > {'id':1,'last':ID}\n"
		charge   = "charges - > {'id':'ch_ID','for':'KEY'}\n"
		recharge = "charges - > {'id':'ch_9ID','for':'KEY'}\n"
		mail     = "mails - > {'id':'ID','to':'KEY'}\n"
		entry    = "transaction - > {'id':ID,'at':'NOW'}\norder_version - > {'id':ID,'transaction_id':ID}\n"
		cancel   = "orders {'id':ID,'status':'new'} > {'id':ID,'status':'canceled'}\n"
	)
	for _, c := range []struct {
		name, usual, got, next string
		try                    rows.Try
		want                   string
	}{
		{name: "the same rows with other ids and times", usual: order + item + stock, got: order + item + stock},
		{name: "a missing row", usual: order + item, got: order, want: "lacks items"},
		{name: "a second row", usual: order, got: order + second, want: "extra orders"},
		{name: "a row that was not deleted", usual: order + job + "jobs {'id':ID} > -", got: order + job, want: "lacks jobs"},
		{name: "a lock that was not released", usual: lock + order + unlock, got: lock + order},
		{name: "a hold of the order that was not released", usual: order + hold + "holds {'id':'tID'} > -", got: order + hold, want: "lacks holds"},
		{name: "a version that has counted one write less", usual: vote + nextVote, got: strings.Replace(vote, "KEY", "KEY-b", 1)},
		{
			name: "a lost update beside another column", usual: vote + nextVote,
			got: vote + strings.Replace(nextVote, "ID3", "ID2", 1), want: "lacks polls.votes",
		},
		{name: "a missing time after a success", usual: order + item + paidAt, got: order + item, want: "lacks orders.paid_at"},
		{name: "a missing time after an error", usual: order + item + paidAt, got: order + item, try: rows.Try{SawError: true, HasGivenUp: true}},
		{name: "a cursor that has skipped an id", usual: order + cursor, got: order + strings.Replace(cursor, "PREVIOUS", "105", 1)},
		{
			name: "a counter that equals the ids, and has counted twice", usual: order + cursor,
			got: order + strings.Replace(cursor, ":ID", ":108", 1), want: "extra shops.last",
		},
		{
			name: "a cursor that catches up", usual: order + cursor, got: order,
			next: order + strings.Replace(cursor, "PREVIOUS", "106", 1),
		},
		{
			name: "a counter that stays behind", usual: order + cursor, got: order,
			next: order + "shops {'id':1,'last':106} > {'id':1,'last':107}", want: "lacks shops.last",
		},
		{name: "a higher total", usual: order, got: strings.Replace(order, "80", "100", 1), want: "wrong orders.total"},
		{name: "a number that has moved twice", usual: stock, got: "stock {'id':1,'left':9} > {'id':1,'left':5}", want: "extra stock.left"},
		{
			name:  "an amount in JSON",
			usual: "users {'id':1,'wallet':{'credit':ID0}} > {'id':1,'wallet':{'credit':ID4}}",
			got:   "users {'id':1,'wallet':{'credit':0}} > {'id':1,'wallet':{'credit':8}}", want: "extra users.wallet.credit",
		},
		{
			name:  "a date that has moved twice",
			usual: "plans {'id':ID,'ends':'2027-03-01'} > {'id':ID,'ends':'2027-03-11'}",
			got:   "plans {'id':ID,'ends':'2027-03-01'} > {'id':ID,'ends':'2027-03-21'}", want: "extra plans.ends",
		},
		{name: "a status that the worker has not set", usual: order + paid, got: order, want: "lacks orders.status"},
		{name: "a second row in a log", usual: order + audit, got: order + audit + strings.Replace(audit, "ID", "9ID", 1)},
		{name: "a missing row in a log", usual: order + audit, got: order, want: "lacks audit_log"},
		{name: "a row that only notes the error", usual: order, got: order + "errors - > {'id':1,'text':'deadlock'}"},
		{
			name: "a further attempt of a job", usual: order + job + attempt,
			got: order + job + attempt + "late jobs {'id':ID,'attempts':1} > {'id':ID,'attempts':2}",
		},
		{name: "an insert in place of the usual update", usual: order + stock, got: order + "stock - > {'id':2,'left':7}"},
		{name: "a canceled order", usual: order + stock, got: order + cancel, try: rows.Try{SawError: true}},
		{
			name: "a canceled order that keeps its stock", usual: order + stock + item, got: order + stock + cancel,
			try: rows.Try{SawError: true}, want: "lacks items",
		},
		{
			name: "a number that a recount has mended", usual: order + stock, got: order,
			try: rows.Try{Later: rows.Movements(changesOf(t, stock, 9))},
		},
		{name: "an order without its charge", usual: order + charge, got: order, want: "lacks charges"},
		{name: "a second charge that no step shows", usual: order + charge, got: order + charge + recharge, try: rows.Try{IsOwnRetry: true}, want: "extra charges"},
		{name: "a second charge that is refunded", usual: order + charge, got: order + charge + recharge + "charges {'id':'ch_ID'} > -"},
		{
			name: "a canceled order that keeps its charge", usual: order + charge, got: order + charge + cancel + second + recharge,
			try: rows.Try{SawError: true}, want: "extra charges",
		},
		{name: "another id than the one that is always reused", usual: "holds - > {'id':7,'key':'KEY'}", got: "holds - > {'id':8,'key':'KEY'}"},
		{name: "a second entry of a history", usual: order + entry, got: order + entry + strings.ReplaceAll(entry, "ID", "9ID")},
		{name: "a field whose name is an id", usual: "acls - > {'id':ID,'of':{'uID':true}}", got: "acls - > {'id':ID,'of':{'IrcVkXpmZn':true}}"},
		{
			name: "a new row that a retry debits again", usual: order + "orders {'id':ID,'total':80} > {'id':ID,'total':60}\n",
			got: order + "orders {'id':ID,'total':80} > {'id':ID,'total':60}\norders {'id':ID,'total':60} > {'id':ID,'total':40}",
			try: rows.Try{SawError: true}, want: "lacks orders.total",
		},
		{name: "a second mail", usual: order + mail, got: order + mail + strings.Replace(mail, "ID", "9ID", 1)},
		{name: "a second order of a needless retry", usual: order + stock, got: order + stock + second + stock, try: rows.Try{WasDone: true}},
		{name: "a second charge of a needless retry", usual: order + charge, got: order + charge + recharge, try: rows.Try{WasDone: true}, want: "extra charges"},
		{name: "a lost job before a needless retry", usual: order + "late " + item, got: order, try: rows.Try{WasDone: true}, want: "lacks items"},
		{name: "a job that has noted its error", usual: "late " + job, got: "late jobs - > {'id':ID,'key':'KEY','attempts':0,'error':'timeout'}"},
		{name: "a missing mail", usual: order + mail, got: order, want: "lacks mails"},
		{name: "a leftover that no step shows", usual: order + item, got: second + order + item, try: rows.Try{SawError: true, IsOwnRetry: true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			usual := rows.Learn([][]rows.Change{changesOf(t, c.usual, 1), changesOf(t, c.usual, 2), changesOf(t, c.usual, 3)})
			c.try.Usual, c.try.UntilHit = usual, usual
			c.try.Changes = changesOf(t, c.got, 7)
			c.try.IsShown = func(string) bool { return false }
			c.try.Following = func() [][]rows.Change { return [][]rows.Change{changesOf(t, c.next, 8)} }
			var got []string
			for _, d := range rows.Damage(rows.Judge(c.try)) {
				got = append(got, fmt.Sprint(d.How, " ", d.Place))
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("the damage is %q, want %q", got, c.want)
			}
		})
	}
}

func TestVaryingRowsMustNotBeAbsent(t *testing.T) {
	withItems := func(count int) []rows.Change {
		text := "orders - > {'id':ID,'key':'KEY'}\n"
		for i := range count {
			text += fmt.Sprintf("items - > {'id':%dID,'order_id':ID}\n", i+1)
		}
		return changesOf(t, text, count)
	}
	usual := rows.Learn([][]rows.Change{withItems(2), withItems(4), withItems(3)})
	if got := usual.Compare(withItems(1)); len(got) != 0 {
		t.Errorf("one item differs: %v", got)
	}
	if got := usual.Compare(withItems(0)); len(got) != 1 || got[0].How != rows.Lacks || len(usual.VaryingTables()) != 0 {
		t.Errorf("no item gives %v, and %v is left out", got, usual.VaryingTables())
	}
}
