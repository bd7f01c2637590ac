// The clients of Go: aws-sdk-go-v2 and minio-go, unmodified, with their defaults. Usage: compat aws|minio, with the server's address
// in ENDPOINT and credentials where AWS's tools look for them.
package main

import (
	"crypto/sha3"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
)

const (
	mib    = 1 << 20
	bucket = "first"
)

func main() {
	clients := map[string]func(){"aws": awsSdk, "minio": minioGo}
	clients[os.Args[1]]()
}

// A case that held, for the scoreboard.
func passed(area, name string) { fmt.Printf("passed %s: %s\n", area, name) }

func check(claim bool, text string, values ...any) {
	if !claim {
		fmt.Fprintf(os.Stderr, text+"\n", values...)
		os.Exit(1)
	}
}

// What a call returned, which must not be an error.
func must[T any](value T, err error) T {
	done(err)
	return value
}

func done(err error) {
	if err != nil {
		panic(err)
	}
}

// Bytes that follow from the seed alone.
func data(seed string, size int) []byte { return sha3.SumSHAKE256([]byte(seed), size) }

// Hides from a client how long a stream is, and that one could seek in it.
type stream struct{ io.Reader }

// Sends a request with nothing but its address, as whoever was given a presigned one does.
func plain(method, url, body string) (int, string) {
	request := must(http.NewRequest(method, url, strings.NewReader(body)))
	answer := must(http.DefaultClient.Do(request))
	defer answer.Body.Close()
	return answer.StatusCode, string(must(io.ReadAll(answer.Body)))
}
