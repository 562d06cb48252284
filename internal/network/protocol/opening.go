package protocol

import "bytes"

// openingSize is the number of bytes that show the protocol of a broker or of MongoDB.
const openingSize = 16

// opening recognizes the protocols that their first byte does not reveal. A message of MongoDB begins with its length, so it can begin
// like one of HTTP or Redis. The opening therefore overrules the detector.
//
// If the first bytes come in pieces, the detector's choice gets all pieces but the last, and may report an exchange. The right decoder
// then reads them again.
type opening struct {
	data     []byte
	isServer bool
	isOver   bool

	hasClientSent bool
}

// observe precedes the decoding of some data.
func (o *opening) observe(c *cursor, data []byte, isServer bool) {
	o.hasClientSent = o.hasClientSent || !isServer
	earlier := o.data
	o.isOver = o.isOver || len(earlier) == openingSize || len(earlier) > 0 && o.isServer != isServer
	if o.isOver {
		return
	}
	o.isServer = isServer
	o.data = appendUpTo(o.data, data, openingSize)
	chosen := decoderOfOpening(o.data, isServer)
	if chosen == nil {
		return
	}
	o.isOver = true
	c.decoder = chosen
	c.obstacle = 0
	if isServer {
		c.decode(earlier, decoder.readServer)
	} else {
		c.decode(earlier, decoder.readClient)
	}
}

func decoderOfOpening(data []byte, isServer bool) decoder {
	switch {
	case isServer && bytes.HasPrefix(data, []byte(natsGreeting)):
		return &natsDecoder{replies: map[string]int{}}
	case isServer && opensSMTP(data):
		return &smtpDecoder{}
	case isServer:
	case bytes.HasPrefix(data, []byte(amqpHeader)):
		return &amqpDecoder{channels: map[int]*amqpChannel{}}
	case opensKafka(data):
		return &kafkaDecoder{apis: kafkaAPIs(), pending: map[int]kafkaCall{}}
	case opensMongoDB(data):
		return &mongoDecoder{pending: map[int]int{}}
	}
	return nil
}
