//go:build integration

package simulation

import "testing"

// TestRareHistories runs shortened histories that failed with one seed in a million. The seed gives the cluster and the delays.
func TestRareHistories(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		seed  uint64
		steps string
	}{
		"update whose coordinator becomes a founder while it waits": {1798287361646518349, `
			@100µs 2 pause 25
			@470µs 3 pause 102
			@25.6ms 2 create b
			@39.49ms 2 slow 132
			@40.34ms 0 tags b`},
		"comparison with the trace of a withdrawn archive copy": {1798287803028465613, `
			@5ms 0 create b
			@6.99ms 1 forget b
			@6.99ms 1 forget b
			@8.12ms 2 create b
			@9.68ms 0 tags b
			@20.59ms 2 deafen 1
			@24.56ms 2 tags a
			@27.07ms 2 create a
			@32.66ms 2 restore a
			@39.77ms 2 crash 3
			@92.18ms 0 delete a
			@92.37ms 1 tags b
			@94.88ms 0 tags a
			@96.33ms 2 connect
			@100.43ms 2 create a
			@103.81ms 0 delete b
			@112.35ms 1 forget a
			@127.17ms 2 deafen
			@127.17ms 2 create a
			@127.17ms 2 forget a
			@201.31ms 0 restore b`},
		"deletion behind a create on a node that loses its disk": {1798288573402329454, `
			@5ms 0 restore a
			@5ms 1 isolate
			@35ms 2 create b
			@36.74ms 1 content b
			@37.16ms 2 create a
			@39.21ms 0 create b
			@39.21ms 0 create b
			@39.83ms 2 create b
			@47.44ms 1 delete b
			@47.44ms 1 forget b
			@49.25ms 0 delete a
			@49.25ms 2 busy 227
			@49.32ms 0 create a
			@50.34ms 1 content a
			@80.34ms 0 tags a
			@121.85ms 0 wipe 29
			@121.85ms 1 create a`},
		"update of a deleted memory behind a refused create": {3448676, `
			@5ms 1 rename b
			@5.54ms 3 delete c
			@10.03ms 2 tags b
			@16.71ms 2 delete d
			@16.71ms 3 tags a
			@43.61ms 2 delete d
			@43.61ms 2 create c
			@46.63ms 4 tags a
			@46.63ms 0 busy 215
			@47.78ms 4 forget d
			@49.56ms 2 create a
			@54.41ms 0 restore c
			@56.3ms 0 create d
			@57.6ms 3 content c
			@137.6ms 1 delete d
			@137.6ms 4 forget c
			@155.82ms 0 tags c
			@156.95ms 0 create c`},
		"withdrawn creates behind a refused deletion": {3822974, `
			@5ms 1 collect
			@5ms 1 create a
			@5.37ms 2 crash 33
			@5.37ms 0 rename b
			@6.77ms 1 rename a
			@6.99ms 0 busy 129
			@6.99ms 1 create b
			@8.11ms 0 create a
			@8.11ms 0 create a
			@8.11ms 0 rename a
			@9.12ms 0 restore a
			@10.63ms 0 content a
			@32.07ms 2 isolate
			@33.71ms 0 delete b`},
		"archive copy behind a refused one": {3759414, `
			@5ms 0 create a
			@11.4ms 0 deafen 1
			@11.4ms 0 deafen 2
			@13.94ms 2 rename a
			@16.79ms 0 create a
			@18.78ms 0 forget a
			@271.4ms 1 forget a`},
		"update of a deleted memory and a refused rename to its title": {1798224392432114080, `
			@5ms 1 delete b
			@6.09ms 0 delete a
			@6.11ms 2 content a
			@6.11ms 2 forget b
			@6.56ms 0 busy 89
			@12.17ms 0 restore a
			@12.18ms 2 create b
			@32.18ms 2 create a
			@32.57ms 1 rename b
			@33.19ms 1 delete b
			@33.19ms 2 slow 9
			@33.56ms 1 rename a
			@33.56ms 1 slow 13
			@34.05ms 0 rename a
			@54.05ms 2 create a
			@54.97ms 0 content b
			@54.97ms 1 delete b`},
		"upsert with the time of a withdrawn deletion": {700000624213, `
			@5ms 0 create a
			@7.54ms 2 rename a
			@7.92ms 1 create a
			@9.5ms 2 create a
			@9.5ms 3 delete a
			@10.18ms 2 content a`},
		"two restorations in one microsecond": {1798262091510838370, `
			@5ms 0 create a
			@11.97ms 2 deafen
			@11.97ms 2 deafen 1
			@11.97ms 2 rename a
			@12.6ms 2 forget a
			@12.6ms 2 forget a
			@17.97ms 2 content a
			@17.97ms 1 restore a
			@17.97ms 0 restore a`},
		"tombstone that arrives after withdrawn creates": {1798291022963955385, `
			@5ms 0 tags a
			@65ms 1 restore a
			@65.94ms 1 slow 16
			@84.8ms 0 rename a
			@88.23ms 1 tags a
			@88.62ms 1 rename a
			@88.62ms 1 rename a
			@88.62ms 0 create a
			@148.62ms 1 forget a
			@152.78ms 0 reject a
			@170.19ms 2 deafen 1
			@173.07ms 2 create a
			@173.21ms 0 tags a`},
		"create under the former title of a memory that is renamed again": {1798264775054595394, `
			@29.11ms 2 create b
			@40.2ms 2 crash 35
			@54.33ms 0 rename b
			@67.23ms 2 isolate
			@122.12ms 0 rename c
			@122.35ms 0 create b
			@122.35ms 2 connect
			@122.37ms 2 create b`},
		"crash before the rename learns of an update": {1, `
			@5ms 0 create a
			@20ms 0 deafen 1
			@20ms 1 deafen 0
			@20ms 2 slow 3
			@22ms 0 rename a
			@23ms 1 content a
			@27.5ms 0 crash 10`},
		"refused update that has moved with a rename": {5, `
			@5ms 0 create a
			@20ms 3 deafen 0
			@20ms 3 deafen 1
			@20ms 3 deafen 2
			@20ms 3 deafen 4
			@20ms 0 deafen 2
			@20ms 0 deafen 3
			@20ms 0 deafen 4
			@20ms 1 deafen 3
			@21ms 3 content a
			@23ms 0 rename a
			@24.9ms 0 crash 10`},
		"refused rename whose withdrawal reaches the former title first": {75225, `
			@5ms 1 content d
			@5.46ms 0 create b
			@6.21ms 2 slow 6
			@56.21ms 1 content b
			@58.32ms 1 create a
			@58.32ms 2 rename b
			@62.97ms 0 wipe 16
			@66.94ms 2 tags c
			@67.52ms 2 deafen 1`},
		"late create of the new title while the original is deleted": {35705, `
			@115.87ms 0 create a
			@126.46ms 1 isolate
			@126.77ms 1 create b
			@127.74ms 1 crash 22
			@262.1ms 2 rename a
			@262.24ms 2 delete a`},
		"refused update of a node that learns of the rename later": {73755, `
			@5ms 2 create a
			@15ms 0 deafen 2
			@16.68ms 0 deafen 1
			@16.68ms 1 tags a
			@16.68ms 2 rename a
			@17.83ms 0 tags a
			@18.28ms 0 content a`},
		"updates that run again under the new title": {26158, `
			@5ms 1 create a
			@20ms 0 deafen 1
			@20ms 1 deafen 0
			@20ms 2 slow 4
			@20.81ms 0 rename a
			@25.25ms 1 content a
			@26.81ms 1 content a
			@29.27ms 0 crash 28
			@29.8ms 1 tags a`},
		"update that has moved with a rename which is refused": {1799101622614108600, `
			@5ms 0 rename a
			@6.11ms 0 break
			@46.11ms 0 create a
			@47.81ms 1 content a
			@47.81ms 0 slow 104
			@47.81ms 0 rename a
			@47.81ms 0 collect
			@100.78ms 1 content a`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			steps, err := ParseHistory(test.steps)
			if err != nil {
				t.Fatal(err)
			}
			c, _ := Generate(test.seed)
			runDefect(t, c, steps)
		})
	}
}
