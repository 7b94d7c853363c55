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

// The peak resident size, or 0 without /proc. Getrusage would count the memory that the parent had when it started this
// process.
func maxRssBytes() int64 {
	status, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kib int64
	fmt.Sscan(rest, &kib)
	return kib * 1024
}
