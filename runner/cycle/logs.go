package cycle

import (
	"bufio"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/internal/input/message"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/nodelog"
)

// maxReusedLog is the size of a node's log at which a cluster is replaced. A log that becomes much longer loses its middle, and then
// the lines of the next cycle cannot be found.
const maxReusedLog = nodelog.MaxStableSize / 2

// maxCrashLines bounds the lines kept per node, kind and interval, so that lines which a fault excuses hide no others.
const maxCrashLines = 5

// logState is the part of a logScanner that outlives a cycle.
type logState struct {
	scanned map[int]int64 // bytes, by node
	marks   nodelog.Marks

	disturbed time.Time // when the first fault on the cluster began; zero before that
}

// logScanner finds crashes, damage and full disks in the logs of the nodes, and bounds the time of each such line.
type logScanner struct {
	scope
	isAttached bool

	*logState
}

// skip leaves out the output of some nodes so far.
func (s *logScanner) skip(nodes []int) {
	for _, node := range nodes {
		s.scanned[node], _ = nodelog.Size(s.nodes.node(node)) // the teardown reports a log that cannot be read
	}
}

func (s *logScanner) isTooLong(node int) bool { return s.scanned[node] > maxReusedLog }

// mark notes the present size of each log, from which the time of a later line can be bounded. It skips an existing service, where each log
// would take a remote command.
func (s *logScanner) mark() {
	if s.nodes.wasReady && !s.isAttached {
		for i, n := range s.nodes.all() {
			s.marks.Add(i, n)
		}
	}
}

// noteFaults notes the time of the cluster's first fault. The output before it counts as healthy.
func (s *logScanner) noteFaults() {
	for _, w := range s.rec.history.FaultWindows {
		at := s.rec.started.Add(w.InjectStarted)
		isEarliest := s.disturbed.IsZero() || at.Before(s.disturbed)
		if w.InjectStarted != history.Never && isEarliest {
			s.disturbed = at
		}
	}
}

// markStarts notes the size of a node's log at each of its starts, including restarts by a fault. So each line can be assigned to one run
// of the node.
func (s *logScanner) markStarts() {
	marks := &s.marks // the nodes must not keep this cycle in memory
	for i, n := range s.nodes.all() {
		n.WrapCommand(func(*exec.Cmd) error {
			marks.AddStart(i, n)
			return nil
		})
	}
}

// scan reads the lines that were not scanned yet.
func (s *logScanner) scan(node int, n lab.Node) error {
	begin := s.scanned[node]
	if err := s.classifyLines(node, n); err != nil {
		return err
	}
	s.explainExits(node, n, begin)
	return nil
}

func (s *logScanner) classifyLines(node int, n lab.Node) error {
	mayGrow := n.Running()
	file, err := nodelog.OpenAt(n, s.scanned[node])
	if err != nil {
		return err
	}
	defer file.Close()
	scanner := system.NewLogScanner(s.plan.System.Log)
	found := map[history.CrashLine]int{}
	saysDiskFull := false
	for lines := bufio.NewReader(file); ; {
		line, err := lines.ReadString('\n')
		if mayGrow && errors.Is(err, io.EOF) { // the line is incomplete
			return nil
		}
		s.scanned[node] += int64(len(line))
		if s.plan.Policy.CollectsBehaviours && line != "" {
			s.rec.reached.AddLine(line)
		}
		kind := scanner.Classify(line)
		if kind.IsCrash || kind.IsDamage {
			from, until := s.marks.Bounds(node, s.scanned[node], s.rec.started, time.Now())
			crash := history.CrashLine{Node: node, Damage: kind.IsDamage, From: from.Sub(s.rec.started)}
			found[crash]++
			if count := found[crash]; count <= maxCrashLines {
				if count == 1 {
					account := s.explainLine(n, s.scanned[node]-int64(len(line)))
					crash.Message = account.Message
					crash.Frame = account.Frame
					crash.FormerFrame = account.FormerFrame
				}
				crash.Line = line
				crash.Until = until.Sub(s.rec.started)
				s.rec.history.CrashLines = append(s.rec.history.CrashLines, crash)
			}
		}
		if kind.IsDiskFull && !saysDiskFull {
			saysDiskFull = true
			if isDiskFull(s.plan.WorkDir) || isDiskFull(n.Config().Dir) {
				s.rec.hostFailed("the disk under %s is full", s.plan.WorkDir)
			} else if isRemoteDiskFull(n) {
				s.rec.hostFailed("the disk of the host of %s is full", s.nodes.label(node))
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// maxExcerpt is the number of bytes, before or after a crash, in which its message and its stack are sought.
const maxExcerpt = 32 << 10

// explainLine returns the crash that the line at an offset reports.
func (s *logScanner) explainLine(n lab.Node, offset int64) message.Crash {
	before := s.excerpt(n, max(0, offset-maxExcerpt), offset)
	after := s.excerpt(n, offset, offset+maxExcerpt)
	return message.At(slices.Concat(before, after), len(before))
}

// explainExits adds a message to the exit of each process that ended by itself or never became ready. It takes the message from the
// process's last output after an offset.
func (s *logScanner) explainExits(node int, n lab.Node, since int64) {
	h := &s.rec.history
	for i := range h.Exits {
		e := &h.Exits[i]
		isOrdinaryExit := e.Expected && !endsFailedStart(h, *e)
		if e.Node != node || e.Message != "" || isOrdinaryExit {
			continue
		}
		begin, end := s.marks.Run(node, s.rec.started.Add(e.At), since, s.scanned[node])
		output := s.excerpt(n, max(begin, end-maxExcerpt), end)
		crash := message.Last(output)
		e.Message, e.Frame = crash.Message, crash.Frame
		e.FormerMessage = crash.Former
		e.FormerFrame = crash.FormerFrame
		if s.plan.Place.SharesHost {
			firstStart := s.excerpt(n, 0, min(begin, maxExcerpt))
			checkTakenPort(s.nodes.label(node), firstStart, output, s.rec)
		}
	}
}

func endsFailedStart(h *history.History, e history.Exit) bool {
	for _, r := range slices.Backward(h.Restarts) {
		if r.Node == e.Node && r.Started <= e.At {
			return r.Ready == history.Never
		}
	}
	return false
}

// excerpt returns a part of a log as lines. If the log cannot be read, it returns one empty line and no error, because no verdict depends
// on it.
func (s *logScanner) excerpt(n lab.Node, begin, end int64) []string {
	log, err := nodelog.OpenAt(n, begin)
	if err != nil {
		return []string{""}
	}
	defer log.Close()
	text, _ := io.ReadAll(io.LimitReader(log, end-begin))
	redacted := s.plan.Redactor.Text(string(text)) // a secret that is cut would not be found later
	return strings.Split(strings.TrimSuffix(redacted, "\n"), "\n")
}
