//go:build long

package needs

const hasLongTag = true
