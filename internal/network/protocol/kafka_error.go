package protocol

import "bytes"

// The error codes of Kafka.
const (
	kafkaNotLeader         = 6
	kafkaNotEnoughReplicas = 19
	kafkaInvalidAcks       = 21
)

// offerRefusal follows the report of a Produce.
//
// The first batch of an idempotent producer gets no error. Suppose that it is refused while the second is in flight. The broker does not
// know the producer yet, and accepts the second. The client concludes that the first was stored too, whatever its application does.
func (call kafkaCall) offerRefusal(c *cursor) {
	offer := c.offerErrors(refused, call.substituteProduce)
	if offer.start >= 0 && call.beginsSequence(c.data[offer.start:offer.end]) {
		offer.withhold(refused, "it had the first batch of an idempotent producer, whose refusal Kafka can mistake for a success")
	}
}

func (call kafkaCall) beginsSequence(message []byte) (found bool) {
	const (
		firstWithProducers = 3
		producerOffset     = 43 // in a batch of records
	)
	if call.version < firstWithProducers {
		return false
	}
	f := call.fieldsAtAcks(message)
	f.take(6) // the acks and the timeout
	call.eachPartition(f, func() {
		batch := wireFields{f.take(f.count())}
		batch.take(producerOffset)
		producer := batch.number(8)
		batch.take(2) // its epoch
		sequence := batch.number(4)
		if batch.hasMore() && producer >= 0 && sequence == 0 {
			found = true
		}
	})
	return found
}

func (call kafkaCall) fieldsAtAcks(message []byte) *kafkaFields {
	header := wireFields{message}
	header.take(12)                                   // the size, the key, the version and the correlation ID
	header.take(max(0, int(int16(header.number(2))))) // the name of the client
	f := call.body(header.data)
	if call.version >= 3 {
		f.text() // the transaction
	}
	return f
}

// substituteProduce asks for 2 acknowledgements, which is invalid. The broker then appends nothing, and fails each partition.
func (call kafkaCall) substituteProduce(_ ErrorSet, message []byte) ([]byte, responseEdit) {
	standIn := bytes.Clone(message)
	acks := call.fieldsAtAcks(standIn).take(2)
	code := byte(kafkaNotLeader)
	if wantsAll := string(acks) == "\xff\xff"; wantsAll {
		code = kafkaNotEnoughReplicas
	}
	copy(acks, []byte{0, 2})
	return standIn, func(response []byte) ([]byte, bool) {
		edited := bytes.Clone(response)
		call.replaceCodes(call.body(edited[kafkaResponseHeaderSize:]), code)
		return edited, !bytes.Equal(edited, response)
	}
}

func (call kafkaCall) replaceCodes(f *kafkaFields, code byte) {
	call.eachPartition(f, func() {
		field := f.take(2)
		if bytes.Equal(field, []byte{0, kafkaInvalidAcks}) {
			field[1] = code
		}
		call.skipAppendResult(f)
	})
}

// eachPartition reads the topics of a Produce, or of its response.
func (call kafkaCall) eachPartition(f *kafkaFields, read func()) {
	f.each(func() {
		if call.version >= call.api.topicIDs {
			f.take(kafkaTopicIDSize)
		} else {
			f.text()
		}
		f.each(func() {
			f.take(4) // the partition
			read()
		})
	})
}

func (call kafkaCall) skipAppendResult(f *kafkaFields) {
	f.take(8) // the offset
	if call.version >= 2 {
		f.take(8) // the time
	}
	if call.version >= 5 {
		f.take(8) // the start of the log
	}
	if call.version >= 8 {
		f.each(func() { // the errors of single records
			f.take(4)
			f.text()
		})
		f.text()
	}
}

const kafkaResponseHeaderSize = 8 // the size and the correlation ID

func (d *kafkaDecoder) peekResponse(data []byte) (size int, ids []int) {
	if !d.server.isBetweenFrames() {
		return 0, nil
	}
	header := wireFields{data}
	size = max(4+header.number(4), kafkaResponseHeaderSize)
	return size, []int{d.pending[header.number(4)].id}
}
