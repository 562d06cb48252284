package live_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/injection"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
	"chaosctl/test/support/fakelab"
)

const (
	size   = 3
	caller = size
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is the API of a fake cluster.
type world struct {
	*testing.T
	lab     *fakelab.Lab
	handler http.Handler
}

func inWorld(t *testing.T, test func(w world)) {
	synctest.Test(t, func(t *testing.T) {
		l := fakelab.New()
		store := &fakelab.Store{Lab: l}
		// A session prepares every fault that the lab allows. Disks need real processes, which stop the fake clock.
		kind := l.Kind()
		kind.Capabilities = slices.DeleteFunc(kind.Capabilities, func(c lab.Capability) bool { return c == lab.LocalFiles })
		session := live.NewSession(live.Config{
			Blueprint: injection.Blueprint{Lab: l, Server: store}, Dir: t.TempDir(), Settings: cycle.Settings{Nodes: size, Quorum: 2},
			Catalog: live.NewCatalog(runner.Registry{Faults: append(faults.Builtin(), patch())}, store.Kind(), kind, size),
		})
		if _, err := session.Reset(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer func() {
			unreported, err := session.Close(t.Context())
			if err := errors.Join(unreported, err, l.Close()); err != nil {
				t.Error(err)
			}
		}()
		test(world{t, l, live.Handler(t.Context(), session, "token")})
	})
}

// patch is a pause that needs the node's own program, as a fault on its memory does.
func patch() fault.Kind {
	all := faults.Builtin()
	k := all[slices.IndexFunc(all, func(k fault.Kind) bool { return k.Spec.Name == "pause" })]
	k.Spec.Name = "patch"
	k.Spec.Needs.Lab = []lab.Capability{lab.Signals, lab.Programs}
	return k
}

// response has the fields of all responses.
type response struct {
	api.Error
	ID     string
	Faults []api.Effect
	Down   []int
}

func (w world) call(method, path, body string, want api.Code) (r response) {
	w.Helper()
	recorder := httptest.NewRecorder()
	w.handler.ServeHTTP(recorder, httptest.NewRequest(method, path, strings.NewReader(body)))
	err := json.Unmarshal(recorder.Body.Bytes(), &r)
	if err != nil || r.Code != want || (want == "") != (recorder.Code == http.StatusOK) {
		w.Fatalf("%s %s %.80s: status %d, %s; want the code %q", method, path, body, recorder.Code, recorder.Body, want)
	}
	return r
}

func (w world) start(fault string) response {
	w.Helper()
	return w.call("POST", "/token/faults", fault, "")
}

func (w world) heal(started response) response {
	w.Helper()
	return w.call("DELETE", "/token/faults/"+started.ID+"?allow_no_effect=true", "", "")
}

// wantServing compares the nodes that neither are down nor stopped.
func (w world) wantServing(want ...int) {
	w.Helper()
	synctest.Wait()
	var got []int
	for i := range size {
		if n := w.lab.Node(i); n.Running() && !n.Stopped() {
			got = append(got, i)
		}
	}
	if !slices.Equal(got, want) {
		w.Fatalf("nodes %v serve, want %v", got, want)
	}
}

func (w world) reaches(from, to int) bool {
	reaches, _ := w.lab.Reaches(w.Context(), lab.Link{From: from, To: to})
	return reaches
}

func TestOnlyAStatedTimeEndsAFault(t *testing.T) {
	inWorld(t, func(w world) {
		started := w.start("pause(node=0) and pause(node=1,for=500ms) and after 1s kill(node=2,down=1s)")
		w.wantServing(2)
		time.Sleep(1500 * time.Millisecond)
		w.wantServing(1)
		time.Sleep(time.Hour)
		w.wantServing(1, 2)
		w.call("DELETE", "/token/faults/"+started.ID, "", "")
		w.wantServing(0, 1, 2)
		w.call("DELETE", "/token/faults/"+started.ID, "", api.NotFound)
	})
}

func TestHealRestartsOnlyItsOwnNodes(t *testing.T) {
	inWorld(t, func(w world) {
		first := w.start("kill(node=0)")
		if down := w.heal(w.start("kill(node=1)")).Down; !slices.Equal(down, []int{0}) {
			w.Errorf("nodes %v are reported as down", down)
		}
		w.call("POST", "/token/ready", "", "")
		w.wantServing(1, 2)
		w.heal(first)
		w.wantServing(0, 1, 2)
	})
}

func TestBadRequestsChangeNothing(t *testing.T) {
	inWorld(t, func(w world) {
		for _, text := range []string{
			"", "paus", "pause(", "pause(node=7)", "kill(node=command)", "kill(node=3)", "kill then pause", "kill with(nodes=5)", "on leader kill",
			`{"fault": "kill"}`, "kill and paus", "kill" + strings.Repeat(" ", 9000),
		} {
			w.call("POST", "/token/faults", text, api.BadRequest)
		}
		w.call("POST", "/faults", "kill", api.Forbidden)
		w.call("POST", "/toke/faults", "kill", api.Forbidden)
		w.call("GET", "/token/reset", "", api.NotFound)
		w.start("pause(node=0)")
		w.call("POST", "/token/faults", "pause(node=1) and kill(node=0)", api.NoTarget)
		w.wantServing(1, 2)
	})
}

func TestFaultWithoutEffectIsAnError(t *testing.T) {
	inWorld(t, func(w world) {
		r := w.call("DELETE", "/token/faults/"+w.start("pause(node=0) and after 1m kill(node=1)").ID, "", api.NoEffect)
		if r.Evidence.Effective || !r.Evidence.Faults[0].Effective || !strings.Contains(r.Message, "kill(node=1) had no effect") {
			w.Errorf("got %q with %+v", r.Message, r.Evidence)
		}
		w.wantServing(0, 1, 2)
	})
}

func TestCallerIsNeverDrawn(t *testing.T) {
	inWorld(t, func(w world) {
		for _, text := range slices.Repeat([]string{"partition(nodes=any)", "partition(nodes=minority)", "partition_ring", "kill(node=all)"}, 20) {
			if nodes := w.heal(w.start(text)).Faults[0].Nodes; len(nodes) == 0 || slices.Contains(nodes, caller) {
				w.Fatalf("%s has hit nodes %v", text, nodes)
			}
		}
	})
}

func TestPeersDecideWhetherTheCallerIsCutOff(t *testing.T) {
	inWorld(t, func(w world) {
		for peers, want := range map[string][2]bool{"all": {false, false}, "server": {true, false}, "command": {false, true}} {
			started := w.start("partition(nodes=0,peers=" + peers + ")")
			if got := [2]bool{w.reaches(caller, 0), w.reaches(1, 0)}; got != want {
				w.Errorf("with peers=%s, the caller and a node reach node 0: %v, want %v", peers, got, want)
			}
			w.heal(started)
		}
	})
}

func TestStepsRunBesideTheTest(t *testing.T) {
	inWorld(t, func(w world) {
		started := w.start("rolling_restart(nodes=1,down=1m)")
		w.wantServing(0, 2)
		if restarts := w.heal(started).Faults[0].Facts["restarts"]; restarts != 1 {
			w.Errorf("%d restarts", restarts)
		}
		w.wantServing(0, 1, 2)
	})
}

func TestCrashIsReportedOnce(t *testing.T) {
	for path, method := range map[string]string{"faults/1": "DELETE", "ready": "POST", "reset": "POST"} {
		inWorld(t, func(w world) {
			w.start("kill(node=0,down=1s)")
			w.lab.Node(1).Print("panic: no connection")
			w.lab.Node(1).Exit(cluster.Exit{Status: "exit status 2"})
			if r := w.call(method, "/token/"+path, "", api.Crashed); !strings.Contains(r.Message, "panic: no connection") {
				w.Error(r.Message)
			}
			time.Sleep(time.Minute)
			w.wantServing(0, 1, 2)
			w.call("POST", "/token/ready", "", "")
		})
	}
}

func TestSecondStartHidesNoFailedOne(t *testing.T) {
	inWorld(t, func(w world) {
		starts := 0
		w.lab.OnStart = func(context.Context, *fakelab.Node) error {
			starts++
			if starts == 1 {
				return errors.New("stale lock")
			}
			return nil
		}
		w.call("DELETE", "/token/faults/"+w.start("rolling_restart(nodes=1)").ID, "", api.Crashed)
		w.wantServing(0, 1, 2)
	})
}

func TestResetFollowsFailedStarts(t *testing.T) {
	inWorld(t, func(w world) {
		w.lab.OnStart = func(context.Context, *fakelab.Node) error { return errors.New("damaged") }
		w.call("DELETE", "/token/faults/"+w.start("kill(node=0)").ID, "", api.NotReady)
		w.start("partition(nodes=1) and rolling_restart(nodes=2,down=10m)")
		w.call("POST", "/token/reset", "", api.NotReady)
		w.call("POST", "/token/faults", "kill", api.NotReady)
		w.lab.OnStart = nil
		w.call("POST", "/token/reset", "", "")
		w.wantServing(0, 1, 2)
		if left := w.lab.Impairments(); left > 0 {
			w.Errorf("%d impairments have outlived their cluster", left)
		}
	})
}

func TestOneRouteHealsAll(t *testing.T) {
	inWorld(t, func(w world) {
		killed := w.start("kill(node=0)")
		w.start("pause(node=1)")
		w.start("partition(nodes=2)")
		if healed := w.call("DELETE", "/token/faults", "", ""); len(healed.Faults) != 3 || len(healed.Down) > 0 {
			w.Errorf("got %+v", healed)
		}
		w.wantServing(0, 1, 2)
		if !w.reaches(0, 2) {
			w.Error("the partition is still active")
		}
		if !w.heal(killed).Faults[0].Effective {
			w.Error("the evidence of the kill is gone")
		}
		w.call("DELETE", "/token/faults", "", "")

		w.start("after 1m kill(node=0)")
		w.call("DELETE", "/token/faults", "", api.NoEffect)
	})
}

func TestFaultWaitsForTheBootOfItsNode(t *testing.T) {
	inWorld(t, func(w world) {
		const bootTime = time.Second
		w.lab.OnStart = func(context.Context, *fakelab.Node) error {
			time.Sleep(bootTime)
			return nil
		}
		w.start("kill(node=0,down=1s)")
		time.Sleep(time.Second + bootTime/2)
		began := time.Now()
		patched := w.start("patch(node=0)")
		if waited := time.Since(began); waited < bootTime/2 {
			w.Errorf("the fault has hit the node %v before the end of its boot", bootTime/2-waited)
		}
		w.heal(patched)
		w.wantServing(0, 1, 2)
	})
}
