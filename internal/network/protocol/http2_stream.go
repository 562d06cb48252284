package protocol

import "encoding/binary"

const (
	http2InitialWindow = 65535
	http2WindowSetting = 4
	http2SettingSize   = 6
	http2RefusedStream = "\x00\x00\x00\x07" // the body of a reset
	grpcPrefixSize     = 5                  // a flag, and the length of the message
)

// http2Stream is a request whose response is not complete.
type http2Stream struct {
	id         int
	isGRPC     bool
	isSent     bool // the client has ended its side
	hasHeaders bool // of the response
	announced  int  // bytes of the response's body, or of its first message
	received   int
	granted    int // bytes that the client has added to the window
}

// noteFrame takes a complete frame of the response.
func (stream *http2Stream) noteFrame(s *http2Side) Status {
	body := s.frame.body
	switch {
	case s.kind == http2Reset && string(body) == http2RefusedStream:
		return Refused
	case s.kind == http2Reset:
		return Failed
	case s.kind == http2Headers:
		stream.hasHeaders = true
		stream.announced = s.fields.contentLength
		return s.fields.status
	}
	isPadded := s.frame.header[4]&http2Padded != 0
	if stream.isGRPC && stream.received == 0 && len(body) >= grpcPrefixSize && !isPadded {
		stream.announced = grpcPrefixSize + int(binary.BigEndian.Uint32(body[1:]))
	}
	stream.received += s.frame.taken
	return OK
}

// noteWindows follows the flow control of responses through a complete frame of the client.
func (d *http2Decoder) noteWindows(s *http2Side) {
	body := s.frame.body
	switch {
	case s.kind == http2Settings:
		for ; len(body) >= http2SettingSize; body = body[http2SettingSize:] {
			if binary.BigEndian.Uint16(body) == http2WindowSetting {
				d.streamWindow = int(binary.BigEndian.Uint32(body[2:]))
			}
		}
	case s.kind != http2WindowUpdate || len(body) != 4:
	case s.stream == 0:
		d.window += int(binary.BigEndian.Uint32(body))
	case d.streams[s.stream] != nil:
		d.streams[s.stream].granted += int(binary.BigEndian.Uint32(body))
	}
}

func (d *http2Decoder) awaitsClient(r Request) bool {
	stream := d.streams[r.Stream]
	if stream == nil {
		return false
	}
	isWindowFull := d.window <= 0 || stream.received >= d.streamWindow+stream.granted
	return !stream.isSent || isWindowFull
}
