package protocol

// mysqlFullPacket is the length of a packet that the next one continues.
const mysqlFullPacket = 1<<24 - 1

// mysqlPacket reads the packets of one direction, and joins those of a long payload.
type mysqlPacket struct {
	frame       frameReader
	isContinued bool // the current frame continues the one before it

	sequence byte
	length   int    // of the first frame
	payload  []byte // its beginning, so far
}

// read keeps at most limit bytes, and reports whether the payload is complete.
func (p *mysqlPacket) read(c *cursor, limit int) bool {
	if !p.isContinued {
		p.payload = nil
	}
	if !p.frame.readHeader(c, 4) {
		return false
	}
	header := mysqlFields(p.frame.header)
	length := int(header.fixed(3))
	if p.isContinued {
		p.frame.readBody(c, length, 0) // keeping nothing leaves the buffer of the payload as it is
	} else {
		p.frame.readBody(c, length, limit)
		p.sequence = header[0]
		p.length = length
		p.payload = p.frame.body
	}
	if p.frame.isComplete {
		p.isContinued = length == mysqlFullPacket
	}
	return p.frame.isComplete && !p.isContinued
}

// mysqlFields takes the fields of a payload. Beyond its end they are empty or zero.
type mysqlFields []byte

func (f *mysqlFields) take(n uint64) []byte {
	taken := (*f)[:min(n, uint64(len(*f)))]
	*f = (*f)[len(taken):]
	return taken
}

func (f *mysqlFields) fixed(size uint64) uint64 {
	var value uint64
	for i, b := range f.take(size) {
		value |= uint64(b) << (8 * i)
	}
	return value
}

func (f *mysqlFields) lengthEncoded() uint64 {
	first := f.fixed(1)
	switch first {
	case 0xfc:
		return f.fixed(2)
	case 0xfd:
		return f.fixed(3)
	case 0xfe:
		return f.fixed(8)
	}
	return first
}

// skipAttributes skips the attributes that MySQL 8 allows before a query. It reports whether it knows their types: those of strings.
func (f *mysqlFields) skipAttributes() bool {
	const firstStringType = 0xf9
	count := f.lengthEncoded()
	f.lengthEncoded() // the number of sets, which is 1
	if count == 0 || count > uint64(len(*f)) {
		return count == 0
	}
	nulls := f.take((count + 7) / 8)
	f.take(1) // says that types follow
	values := 0
	for i := range count {
		kind := byte(f.fixed(2))
		f.take(f.lengthEncoded())
		if nulls[i/8]&(1<<(i%8)) != 0 {
			continue
		}
		if kind < firstStringType {
			return false
		}
		values++
	}
	for range values {
		f.take(f.lengthEncoded())
	}
	return true
}
