//go:build integration

package simulation

import (
	"fmt"
	"testing"
	"time"
)

// TestDefects runs histories in which earlier designs lost data or stopped.
func TestDefects(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		writes int
		steps  string
	}{
		"refused delete": {2, `
			1 isolate
			0 create a
			1 create a
			1 delete a`},
		"refused deletion and an unanswered one of an older life": {2, `
			0 create a
			@20ms 1 deafen 0
			@20ms 1 deafen 2
			@21ms 0 create a
			@25ms 0 isolate
			@26ms 2 delete a
			@27ms 1 delete a
			@40ms 1 crash 300`},
		"update of a memory whose deletion a new disk lacks": {2, `
			0 create a
			@20ms 2 isolate
			@21ms 0 delete a
			@30ms 1 crash 300
			@31ms 0 wipe 0
			@100ms 2 connect
			@130ms 2 tags a`},
		"update on a new disk that lacks the deletion": {2, `
			0 create a
			@20ms 2 isolate
			@21ms 0 delete a
			@30ms 1 crash 400
			@31ms 0 wipe 0
			@100ms 2 connect
			@220ms 0 tags a`},
		"deletion on a node that missed an update, and then crashes": {2, `
			0 create a
			1 isolate
			@50ms 0 content a
			@60ms 1 delete a
			@61ms 1 crash 10`},
		"deletion that runs again after its memory got another title": {3, `
			@6.79ms 2 create a
			@6.79ms 1 create a
			@7.4ms 0 busy 174
			@11.53ms 4 create a
			@12.5ms 4 content a
			@12.5ms 2 create a
			@12.5ms 0 delete a
			@52.5ms 4 rename a
			@52.5ms 1 tags a
			@57.37ms 1 create a
			@62.76ms 4 content a`},
		"update during a deletion, whose acknowledgement is lost": {2, `
			0 create a
			@20ms 1 slow 10
			@20ms 2 deafen 1
			@21ms 1 delete a
			@33ms 1 isolate
			@34ms 2 tags a
			@34.55ms 2 break`},
		"refused update that paused peers merge later": {2, `
			1 create a
			@50ms 0 pause 300
			@50ms 2 pause 300
			@51ms 1 content a`},
		"refused update whose acknowledgements are lost": {2, `
			1 create a
			@50ms 1 deafen 0
			@50ms 1 deafen 2
			@51ms 1 content a`},
		"refused deletion that paused peers merge later": {2, `
			1 create a
			@50ms 0 pause 300
			@50ms 2 pause 300
			@51ms 1 delete a`},
		"refused deletion whose acknowledgements are lost": {2, `
			1 create a
			@50ms 1 deafen 0
			@50ms 1 deafen 2
			@51ms 1 delete a`},
		"refused archiving that paused peers merge later": {2, `
			1 create a
			@50ms 0 pause 300
			@50ms 2 pause 300
			@51ms 1 forget a`},
		"refused archiving whose acknowledgements are lost": {2, `
			1 create a
			@50ms 1 deafen 0
			@50ms 1 deafen 2
			@51ms 1 forget a`},
		"refused rename that paused peers merge later": {2, `
			1 create a
			@50ms 0 pause 300
			@50ms 2 pause 300
			@51ms 1 rename a`},
		"refused rename whose acknowledgements are lost": {2, `
			1 create a
			@50ms 1 deafen 0
			@50ms 1 deafen 2
			@51ms 1 rename a`},
		"refused upsert that paused peers merge later": {2, `
			1 create a
			@50ms 0 pause 300
			@50ms 2 pause 300
			@51ms 1 create a`},
		"refused upsert whose acknowledgements are lost": {2, `
			1 create a
			@50ms 1 deafen 0
			@50ms 1 deafen 2
			@51ms 1 create a`},
		"rejected item": {2, `
			2 reject a
			1 reject a
			0 create a
			0 create b
			0 sleep 50`},
		"older disk image": {1, `
			0 save
			0 create a
			0 create b
			0 sleep 50
			0 isolate
			0 revert
			0 sleep 20
			0 create c`},
		"clock ahead": {2, `
			2 clock 864000000
			0 create a
			2 sleep 50
			2 collect
			2 content a
			0 delete a
			1 create a`},
		"high latency": {2, `
			1 slow 40
			2 slow 40
			0 create a
			0 create b
			0 create c`},
		"concurrent updates": {2, `
			0 create a
			0 sleep 50
			@100ms 0 content a
			@100ms 1 tags a`},
		"concurrent creates": {2, `
			@10ms 0 create a
			@10ms 1 create a
			@10ms 2 create a`},
		"connection that opens slowly": {2, `
			1 create a
			@30ms 0 slow 100
			@60ms 0 tags a
			@63ms 0 tags a
			@66ms 0 tags a
			@69ms 0 tags a
			@72ms 0 tags a
			@75ms 0 tags a
			@78ms 0 tags a
			@81ms 0 tags a
			@84ms 0 tags a
			@87ms 0 tags a
			@90ms 0 tags a
			@93ms 0 tags a
			@96ms 0 tags a
			@99ms 0 tags a
			@252ms 0 slow 0`},
		"refused create after a deletion": {2, `
			2 create b
			@19ms 0 busy 107
			@19.78ms 2 deafen
			@25.86ms 0 delete b
			@28.74ms 1 deafen
			@33.8ms 2 content b
			@34.67ms 1 create a
			@34.83ms 0 create b`},
		"restore on a fast clock": {2, `
			0 create a
			0 forget a
			1 clock 86400000
			1 restore a
			0 forget a`},
		// The histories below were found by TestHistories.
		"refused writes that build on each other": {2, `
			1 create a
			0 isolate
			@95ms 0 content a
			@173ms 0 tags a
			@183ms 0 content a`},
		"write to a deleted memory": {2, `
			0 create a
			2 deafen 0
			0 forget a
			2 content a`},
		"rejected writes in the log": {2, `
			2 deafen 1
			2 create a
			0 reject a
			@75ms 1 tags a
			@76ms 1 create a
			@76ms 1 delete a
			@95ms 2 tags a`},
		"merge between a write and its acknowledgement": {2, `
			1 create a
			2 pause 15
			1 break
			3 tags a
			@49ms 1 delete a
			@54ms 2 content a`},
		"failed commit": {2, `
			2 create a
			2 fail
			2 create a
			0 crash 20`},
		"rename of a memory that is replaced": {2, `
			2 reject a
			2 create a
			0 create a
			2 rename a`},
		"disk failure while rejected items are merged": {2, `
			2 reject a
			0 create a
			@183ms 2 fail
			@196ms 2 accept`},
		"overwritten write in the log": {2, `
			1 create a
			0 fail
			@21ms 0 content a
			@24ms 2 delete a
			@25.5ms 0 tags a
			@25.9ms 0 pause 41
			@26.2ms 0 content a`},
		"disk that is lost while its acknowledgement is on its way": {2, `
			0 create a
			1 deafen 2
			0 slow 10
			@100ms 2 delete a
			@106ms 0 wipe
			@112ms 1 tags a`},
		"rename in two messages of the log": {2, `
			0 fail
			2 create a
			2 slow 13
			@13ms 0 create a
			2 reject a
			@20ms 0 pause 17
			@22ms 2 rename a
			@24ms 1 reject a`},
		"late create": {2, `
			2 create a
			0 isolate
			@50ms 0 create a
			@55ms 0 crash 10
			@100ms 1 content a
			1 tags a`},
		"late deletion": {2, `
			1 create b
			0 isolate
			@50ms 0 delete b
			@55ms 0 crash 10
			@100ms 1 tags b`},
		"late update of a deleted memory": {2, `
			0 create a
			0 isolate
			@50ms 1 forget a
			@100ms 0 tags a
			@105ms 0 crash 10`},
		"late create before a deletion": {2, `
			1 create c
			0 isolate
			@50ms 0 create c
			@55ms 0 crash 10
			@100ms 2 delete c`},
		"late create before a rename": {2, `
			1 isolate
			@20ms 1 create b
			@25ms 1 crash 10
			@80ms 0 create a
			2 rename a`},
		"late create before a restoration": {2, `
			1 create a
			1 forget a
			0 isolate
			@50ms 0 create a
			@55ms 0 crash 10
			@100ms 1 restore a`},
		"late deletion and two updates": {2, `
			0 create a
			1 isolate
			@20ms 1 forget a
			@21ms 1 crash 10
			@50ms 1 connect
			@52ms 2 content a
			@52ms 0 tags a`},
		"late deletion and two updates on one node": {2, `
			0 create a
			1 isolate
			@20ms 1 forget a
			@21ms 1 crash 10
			@50ms 1 connect
			@52ms 2 content a
			@52.4ms 2 tags a`},
		"deletion whose node cannot tell that it was acknowledged": {2, `
			2 create a
			@30ms 2 fail
			@35.6ms 2 content a
			@35.6ms 0 delete a
			@36.4ms 1 break
			@36.7ms 0 slow 10
			@52ms 1 content a`},
		"restoration on a node that missed a create": {2, `
			0 create a
			1 isolate
			@20ms 1 forget a
			@21ms 1 crash 27
			@100ms 2 create a
			@102ms 1 connect
			@102.4ms 1 restore a
			@104ms 1 content a`},
		"older state of a rejected item": {2, `
			0 slow 19
			2 create a
			@73.6ms 0 delete a
			@74.6ms 2 reject a
			@74.6ms 2 forget a
			@78.4ms 1 create a`},
		"refused creates with an update in between": {2, `
			1 deafen 2
			1 create a
			0 isolate
			1 fail
			0 wipe 16
			@26.2ms 2 create a
			@27.4ms 1 content a
			@27.4ms 2 create a
			@27.4ms 1 rename a`},
		"refused upsert that hid an update before restarts": {2, `
			@5ms 1 create a
			@10ms 1 deafen 0
			@10ms 1 deafen 2
			@20ms 2 content a
			@40ms 1 create a
			@120ms 0 crash 10
			@140ms 2 crash 10`},
		"refused deletion that was tried again, and a refused create": {2, `
			@5ms 2 delete b
			@9.12ms 0 create b
			@10.67ms 2 create b
			@10.67ms 2 create a
			@14.91ms 2 slow 104
			@16.75ms 0 forget a
			@24.64ms 1 content a
			@26.57ms 2 restore a
			@26.57ms 0 create a
			@28.45ms 0 content a
			@28.45ms 0 isolate
			@32.12ms 2 create b
			@35.7ms 0 busy 72
			@37.2ms 2 delete a
			@37.87ms 0 delete b
			@38.21ms 1 create a`},
		"update of a memory that a merge gives another id": {2, `
			@5ms 1 forget b
			@5.18ms 2 restore a
			@5.25ms 2 content b
			@5.25ms 0 forget d
			@5.55ms 0 rename a
			@15.58ms 1 deafen
			@25.58ms 1 create b
			@25.63ms 1 delete a
			@26.56ms 1 crash 59
			@162.26ms 0 restore a
			@163.71ms 2 tags a
			@163.97ms 0 forget a
			@163.97ms 2 create a
			@164.64ms 1 connect
			@165.2ms 0 rename b
			@165.28ms 1 content d
			@175.28ms 1 isolate
			@175.34ms 1 tags b
			@175.9ms 1 forget a
			@176ms 1 crash 9
			@351ms 2 tags c
			@351ms 0 content d
			@351.11ms 0 content d
			@351.14ms 1 connect
			@351.15ms 1 content c`},
		"refused create of a node that then loses its disk": {2, `
			@93ms 1 slow 150
			@93ms 0 create a
			@93.2ms 2 crash 119
			@299ms 0 wipe 14`},
		"refused create that was tried again, and a refused update": {2, `
			@5ms 0 busy 170
			@8ms 1 deafen 2
			@15ms 1 create a
			@29ms 2 create a
			@254ms 1 content a`},
		"refused writes that are tried again in another order": {2, `
			@9.9ms 0 create a
			@12.1ms 0 isolate
			@12.5ms 0 delete a
			@14.8ms 2 create a
			@24ms 1 delete a
			@64ms 1 create a
			@65.4ms 2 pause 26
			@65.5ms 1 rename a
			@68.2ms 0 create a
			@68.7ms 0 create a
			@70.3ms 1 create a
			@110.3ms 0 create a
			@110.7ms 2 deafen 1
			@114ms 1 delete a
			@114ms 0 create a`},
		"refused create that got an update of another node": {2, `
			1 create a
			2 isolate
			@22.7ms 2 create a
			@160ms 2 connect
			@161ms 0 tags a
			@172ms 2 isolate
			@373ms 2 connect
			@373ms 1 tags a`},
		"refused deletion of a refused create": {2, `
			0 create a
			@12ms 1 pause 50
			@13ms 1 create a
			@17ms 0 delete a
			@21ms 1 delete a
			@27ms 0 wipe 20
			@28ms 1 isolate`},
		"deletion and an update of an older state": {2, `
			0 create a
			0 sleep 50
			2 deafen 0
			2 deafen 1
			0 content a
			@100ms 0 forget a
			@100ms 2 tags a`},
		"deletion and an update of an older state whose nodes crash": {2, `
			0 create a
			0 sleep 50
			2 deafen 0
			2 deafen 1
			0 content a
			@100ms 0 delete a
			@100.1ms 2 tags a
			@100.6ms 0 crash 10
			@101ms 2 crash 10`},
		"restoration during a deletion": {1, `
			1 create a
			1 sleep 50
			@100ms 1 forget a
			@100.2ms 1 restore a
			@100.3ms 2 delete a
			@100.4ms 1 content a`},
		"create before a refused deletion is undone": {2, `
			1 create a
			@20ms 1 busy 250
			@20ms 0 crash 20
			@20ms 2 crash 20
			@25ms 1 delete a
			@70ms 1 create a`},
		"update of a deleted memory on a slow node": {2, `
			2 create a
			@20ms 1 busy 290
			@21ms 2 delete a
			@24ms 1 tags a
			@250ms 0 break`},
		"update of a deleted memory before a create that is refused": {2, `
			1 create a
			@58.7ms 2 busy 102
			@62.3ms 1 forget a
			@62.6ms 2 break
			@66.6ms 2 tags a
			@68.5ms 2 isolate
			@69.7ms 2 create a`},
		"deletion that runs again after later writes": {2, `
			@5ms 2 create a
			@10.6ms 2 create a
			@30.95ms 0 content a
			@90.95ms 1 busy 28
			@91.81ms 1 deafen 2
			@96.13ms 0 content a
			@167.79ms 1 delete a
			@171.38ms 1 create a
			@175.07ms 0 busy 292
			@178.64ms 1 delete a
			@181.01ms 1 create a`},
		"refused create and another one whose clock is behind": {2, `
			@14.62ms 2 clock 100
			@14.62ms 0 clock 864000000
			@60.09ms 2 clock
			@66.2ms 0 create a
			@109.09ms 1 rename a
			@121.6ms 0 isolate
			@122.55ms 0 create a
			@162.55ms 2 create a`},
		"rename on a slow node whose old title is in use again": {3, `
			@10.45ms 1 tags c
			@10.45ms 3 forget a
			@11.39ms 2 create c
			@47.38ms 4 create a
			@47.38ms 4 busy 61
			@51.09ms 4 rename c
			@51.84ms 2 create b
			@57.41ms 2 content b
			@59.59ms 0 tags c
			@59.59ms 0 rename b
			@60.55ms 0 create c
			@60.77ms 1 content d
			@60.77ms 3 forget a
			@68.49ms 2 create c`},
		"rename that runs again while its memory is restored": {3, `
			3 create b
			@15ms 0 isolate
			@200ms 3 delete b
			@201ms 0 rename b
			@203ms 4 create b
			@205ms 0 connect
			@213.5ms 0 isolate
			@215.38ms 0 crash 16
			@313.46ms 2 tags b`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			steps, err := ParseHistory(test.steps)
			if err != nil {
				t.Fatal(err)
			}
			for seed := range uint64(100) {
				c := Config{Seed: seed, Nodes: max(3, 2*test.writes-1), Writes: test.writes, KeepDeleted: time.Hour}
				runDefect(t, c, steps)
			}
		})
	}
}

func runDefect(t *testing.T, c Config, steps []Step) {
	t.Helper()
	if err := Run(c, steps); err != nil {
		_ = run(c, steps, tracer{log: t.Logf})
		t.Fatalf("seed %d: %v", c.Seed, err)
	}
}

// TestCreateDuringPurge creates memories again while nodes purge the traces of their deletion.
func TestCreateDuringPurge(t *testing.T) {
	t.Parallel()
	steps, err := ParseHistory(`
		@10ms 0 create a
		@10ms 0 create b
		@10ms 0 create c
		@12ms 0 delete a
		@12ms 0 delete b
		@12ms 0 delete c
		@413ms 0 create a
		@417ms 0 create b
		@421ms 0 create c`)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(200) {
		runDefect(t, Config{Seed: seed, Nodes: 3, Writes: 2, KeepDeleted: 400 * time.Millisecond}, steps)
	}
}

// TestAwayForLong has a node that was away until the others had purged the traces of deletions.
func TestAwayForLong(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"renamed": `
			1 create b
			0 isolate
			@63ms 1 rename b
			@470ms 0 connect`,
		"renamed and replaced": `
			2 create d
			@58ms 1 isolate
			@66ms 0 rename d
			@414ms 2 create a
			@472ms 2 tags a`,
	} {
		steps, err := ParseHistory(text)
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(100) {
			t.Run(fmt.Sprintf("%s, seed %d", name, seed), func(t *testing.T) {
				runDefect(t, Config{Seed: seed, Nodes: 3, Writes: 2, KeepDeleted: 400 * time.Millisecond, CompareEach: 200 * time.Millisecond}, steps)
			})
		}
	}
}

// TestReturnDuringPurge has a node return when the others purge a deletion. Few seeds hit the moment.
func TestReturnDuringPurge(t *testing.T) {
	t.Parallel()
	steps, err := ParseHistory(`
		0 create d
		@12ms 1 create c
		@63ms 2 isolate
		@72ms 0 delete c
		@472ms 2 connect`)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(1000) {
		runDefect(t, Config{Seed: seed, Nodes: 3, Writes: 2, KeepDeleted: 400 * time.Millisecond, CompareEach: 200 * time.Millisecond}, steps)
	}
}
