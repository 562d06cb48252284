package protocol

import (
	"bytes"
	"fmt"
	"strings"
)

// offerRefusal follows the report of a publish. Its stand-in goes to a subject without subscribers. The server then responds "no
// responders" by itself, as it does while a stream has no leader.
func (d *natsDecoder) offerRefusal(c *cursor, name, reply string) {
	if reply == "" || !strings.HasPrefix(name, "PUB ") {
		return
	}
	offer := c.offerErrors(refused, func(ErrorSet, []byte) ([]byte, responseEdit) {
		standIn := fmt.Appendf(nil, "PUB _INBOX.%s %s 0\r\n\r\n", standInName, reply)
		return standIn, func(line []byte) ([]byte, bool) { return line, true }
	})
	if !d.wantsNoResponders {
		offer.withhold(refused, "its client has not asked for no_responders")
	}
}

func (d *natsDecoder) peekResponse(data []byte) (size int, ids []int) {
	if !d.server.isComplete() || data[0] != 'H' { // only an HMSG has a status
		return 0, nil
	}
	line, _, _ := bytes.Cut(data, []byte("\n"))
	if words := strings.Fields(string(line)); len(words) > 1 {
		ids = []int{d.replies[words[1]]}
	}
	return len(line) + 1, ids
}
