package failure

// Relation is the set of ways in which one ID differs from another. Each caller of ID.Is lists those that it accepts.
//
// Compare a loss of the newest writes at a power cut with a loss of unknown age at a kill. The first is Clearer, because it has the age,
// and it has an OtherDisk. A summary accepts only Clearer, and so counts two failures. A replay also accepts OtherDisk, because its
// schedule decides about the disk, and so sees its failure again.
type Relation uint

// The differences. The empty set means that two IDs are equal.
const (
	// Clearer means that the first has a detail which the second has missed: the age of the lost writes, the role, the operation of
	// their request, or a mask in that request. Vaguer is the reverse.
	Clearer Relation = 1 << iota
	Vaguer
	// Stricter means that the second lacks a value without which it may be another bug: a surplus, or the operation of AnyRequest.
	Stricter
	Open     // one of them lacks any other value
	Reworded // the signatures differ, but match
	OtherDisk
	OtherWrites
	OtherOperation
	OtherRequest
	OtherRole
	OtherSignature
)

// The sets that several callers accept.
const (
	Overlapping  = Clearer | Vaguer | Stricter | Open // one signature, and no value contradicts another
	Alike        = Overlapping | Reworded             // also with the signatures of another campaign or a file
	Covering     = Alike &^ Stricter                  // a known entry names a failure
	AtOneRequest = Alike | OtherDisk | OtherWrites | OtherOperation | OtherRole
)

// Has reports whether a relation includes one of some differences.
func (r Relation) Has(differences Relation) bool { return r&differences != 0 }

// Is reports whether an ID differs from another one only in the accepted ways.
func (id ID) Is(other ID, accepted Relation) bool { return !id.Compare(other).Has(^accepted) }

// Compare returns all ways in which an ID differs from another one.
func (id ID) Compare(other ID) Relation {
	r := compareValues(id.Disk, other.Disk, Open, Open, OtherDisk)
	r |= compareValues(id.Role, other.Role, Clearer, Vaguer, OtherRole)
	r |= compareRequests(id.Request, other.Request)
	if id.Writes == SurplusWrites || other.Writes == SurplusWrites {
		r |= compareValues(id.Writes, other.Writes, Stricter, Open, OtherWrites)
	} else {
		r |= compareValues(id.Writes, other.Writes, Clearer, Vaguer, OtherWrites)
	}
	switch {
	case id.Request == "" || other.Request == "":
		r |= compareValues(id.Operation, other.Operation, Open, Open, OtherOperation)
	case id.Request == AnyRequest:
		r |= compareValues(id.Operation, other.Operation, Stricter, Open, OtherOperation)
	default:
		r |= compareValues(id.Operation, other.Operation, Clearer, Vaguer, OtherOperation)
	}
	switch {
	case id.Signature == other.Signature:
		return r
	case id.Signature.Matches(other.Signature):
		return r | Reworded
	}
	return r | OtherSignature
}

func compareValues(first, second string, onlyFirst, onlySecond, different Relation) Relation {
	switch {
	case first == second:
		return 0
	case second == "":
		return onlyFirst
	case first == "":
		return onlySecond
	}
	return different
}

func compareRequests(first, second Request) Relation {
	switch {
	case first != second && first.Covers(second):
		return Clearer
	case first != second && second.Covers(first):
		return Vaguer
	}
	return compareValues(string(first), string(second), Open, Open, OtherRequest)
}
