package protocol

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"

	"golang.org/x/net/http2/hpack"
)

const (
	http2Ack     = 0x01               // a flag of SETTINGS
	http2NoError = "\x00\x00\x00\x00" // the bodies of resets
	http2Cancel  = "\x00\x00\x00\x08"
)

// grpcRefuser keeps the messages of some calls from the server, and ends those calls with UNAVAILABLE.
//
// Suppose that a client sends HEADERS and 100 bytes of DATA. The server must get the HEADERS, because they change its table of HPACK. A
// reset follows at once, and the DATA is dropped. The client now needs two frames that the server will not send: the status, and a
// WINDOW_UPDATE for its 100 bytes. For each, the server gets an empty SETTINGS, and the frame replaces the acknowledgement.
type grpcRefuser struct {
	decoder *http2Decoder
	editor  *responseEditor
	calls   map[uint32]int // the IDs of the refused streams; 0 after their reset
	acks    []int          // the edits of the acknowledgements that the server owes; 0 for one that the client awaits
	lastID  int            // of such an edit; negative, unlike those of requests

	// The current frame of the client:
	header    []byte
	missing   int
	isDropped bool
}

// offerErrors follows the report of a request.
func (d *http2Decoder) offerErrors(c *cursor, protocol string) {
	if protocol != GRPC || d.client.endsStream { // the server could run a call without messages before it sees the reset
		return
	}
	id := c.lastID
	stream := d.client.stream
	settings := d.settingsSent
	c.offerErrors(unavailable, func(_ ErrorSet, headers []byte) ([]byte, responseEdit) {
		if d.refuser == nil {
			d.refuser = &grpcRefuser{decoder: d, calls: map[uint32]int{}, acks: make([]int, max(0, settings-d.settingsAcked))}
		}
		d.refuser.add(stream, id)
		return slices.Concat(headers, http2Frame(http2Reset, 0, stream, []byte(http2Cancel))), keepResponse
	})
}

// add forgets the older streams once there are too many. Their clients have long had the status.
func (r *grpcRefuser) add(stream uint32, id int) {
	if len(r.calls) >= MaxPending {
		maps.DeleteFunc(r.calls, func(other uint32, _ int) bool { return other+MaxPending < stream })
	}
	r.calls[stream] = id
}

func keepResponse(message []byte) ([]byte, bool) { return message, false }

// countSettings follows each piece of a frame.
func (d *http2Decoder) countSettings(s *http2Side) {
	if s.kind != http2Settings || !s.frame.isComplete {
		return
	}
	switch isAck := s.frame.header[4]&http2Ack != 0; {
	case s == &d.client && !isAck:
		d.settingsSent++
	case s == &d.server && isAck:
		d.settingsAcked++
		if d.refuser != nil {
			takeOldest(&d.refuser.acks)
		}
	}
}

func (r *grpcRefuser) filter(data []byte) (kept []byte) {
	for len(data) > 0 {
		size := min(len(data), r.missing)
		if !r.isDropped {
			kept = append(kept, data[:size]...)
		}
		r.missing -= size
		data = data[size:]

		size = min(len(data), http2HeaderSize-len(r.header))
		r.header = append(r.header, data[:size]...)
		data = data[size:]
		if len(r.header) == http2HeaderSize {
			kept = append(kept, r.beginFrame()...)
			r.header = r.header[:0]
		}
	}
	return kept
}

// beginFrame returns the bytes that take the place of a header.
func (r *grpcRefuser) beginFrame() []byte {
	f := wireFields{r.header}
	r.missing = f.number(3)
	kind := f.number(1)
	flags := f.number(1)
	stream := uint32(f.number(4))
	id, isRefused := r.calls[stream]
	r.isDropped = isRefused && kind != http2Headers && kind != http2Continuation
	if kind == http2Settings && flags&http2Ack == 0 {
		r.acks = append(r.acks, 0)
	}
	switch {
	case !r.isDropped:
		return r.header
	case kind == http2Reset && id != 0:
		r.calls[stream] = 0
		reset := http2Frame(http2Reset, 0, stream, []byte(http2Cancel))
		return append(reset, r.sendLater(func() []byte { return r.status(stream, id) })...)
	case kind == http2Data && r.missing > 0:
		update := http2Frame(http2WindowUpdate, 0, 0, binary.BigEndian.AppendUint32(nil, uint32(r.missing)))
		return r.sendLater(func() []byte { return update })
	}
	return nil
}

// sendLater returns the SETTINGS whose acknowledgement becomes some frames for the client.
func (r *grpcRefuser) sendLater(frames func() []byte) []byte {
	r.lastID--
	r.acks = append(r.acks, r.lastID)
	r.editor.edits[r.lastID] = func([]byte) ([]byte, bool) {
		delete(r.editor.edits, takeOldest(&r.acks))
		return frames(), false
	}
	return http2Frame(http2Settings, 0, 0, nil)
}

// status ends a call, unless one side has done so meanwhile.
func (r *grpcRefuser) status(number uint32, id int) []byte {
	stream := r.decoder.streams[number]
	r.editor.settle(id, stream != nil)
	if stream == nil {
		return nil
	}
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	add := func(name, value string) { // a sensitive field stays out of the client's table
		_ = encoder.WriteField(hpack.HeaderField{Name: name, Value: value, Sensitive: true})
	}
	if !stream.hasHeaders {
		add(":status", "200")
		add("content-type", "application/grpc")
	}
	add("grpc-status", "14")
	add("grpc-message", "injected by chaosctl")
	frames := http2Frame(http2Headers, http2EndHeaders|http2EndStream, number, block.Bytes())
	if !stream.isSent {
		frames = append(frames, http2Frame(http2Reset, 0, number, []byte(http2NoError))...)
	}
	return frames
}

func http2Frame(kind, flags byte, stream uint32, body []byte) []byte {
	frame := binary.BigEndian.AppendUint32(nil, uint32(len(body))<<8|uint32(kind))
	frame = binary.BigEndian.AppendUint32(append(frame, flags), stream)
	return append(frame, body...)
}

func (d *http2Decoder) peekResponse(data []byte) (size int, ids []int) {
	switch {
	case !d.server.frame.isBetweenFrames():
	case len(data) < http2HeaderSize:
		return http2HeaderSize, nil
	case data[3] == http2Settings && data[4]&http2Ack != 0 && len(d.refuser.acks) > 0:
		return http2HeaderSize, []int{d.refuser.acks[0]}
	}
	return 0, nil
}
