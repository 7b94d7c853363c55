package main

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// User and system time of this process since its start.
func cpuMs() float64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e6
}

// Returns the peak resident memory, or 0 without /proc. Getrusage is not used, because it would count the memory that
// the parent process had when it spawned this process.
func maxRssBytes() int64 {
	status, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kib int64
	fmt.Sscan(rest, &kib)
	return kib * 1024
}
