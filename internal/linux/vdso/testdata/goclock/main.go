// Goclock prints the wall clock in nanoseconds for each byte that it reads. Another thread reads the clock all the time.
package main

import (
	"fmt"
	"os"
	"time"
)

func main() {
	go func() {
		for {
			time.Now()
		}
	}()
	for input := make([]byte, 1); ; {
		if _, err := os.Stdin.Read(input); err != nil {
			return
		}
		now := time.Now().UnixNano()
		fmt.Println(now, now/1000*1000, now/1e9)
	}
}
