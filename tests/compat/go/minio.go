package main

import (
	"bytes"
	"fmt"
	"io"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
	"github.com/minio/minio-go/v7/pkg/sse"
	"github.com/minio/minio-go/v7/pkg/tags"
)

var mc *minio.Client

func minioGo() {
	endpoint := must(url.Parse(os.Getenv("ENDPOINT")))
	mc = must(minio.New(endpoint.Host, &minio.Options{Creds: credentials.NewEnvAWS(), MaxRetries: 1}))
	done(mc.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}))
	minioObjects()
	minioMultipart()
	minioPresigned()
	minioListings()
	minioVersions()
	minioLocks()
	minioSettings()
}

func minioPut(key string, content []byte, size int64, options minio.PutObjectOptions) minio.UploadInfo {
	return must(mc.PutObject(ctx, bucket, key, stream{bytes.NewReader(content)}, size, options))
}

func minioRead(key string, options minio.GetObjectOptions) []byte {
	return must(io.ReadAll(must(mc.GetObject(ctx, bucket, key, options))))
}

func minioRefused(code string, err error) {
	check(minio.ToErrorResponse(err).Code == code, "want %s, got %v", code, err)
}

func minioObjects() {
	for _, size := range []int{0, 1, 1000, 70_000, 9 * mib} {
		key, content := fmt.Sprintf("size/%d", size), data("object", size)
		minioPut(key, content, int64(size), minio.PutObjectOptions{UserMetadata: map[string]string{"colour": "blue"}, ContentType: "text/x-test"})
		check(bytes.Equal(minioRead(key, minio.GetObjectOptions{}), content), "%d bytes come back different", size)
	}
	passed("objects", "contents of all sizes")
	info := must(mc.StatObject(ctx, bucket, "size/1000", minio.StatObjectOptions{}))
	check(info.Size == 1000 && info.ContentType == "text/x-test" && info.UserMetadata["Colour"] == "blue", "%v", info)
	passed("objects", "metadata")
	object := must(mc.GetObject(ctx, bucket, fmt.Sprintf("size/%d", 9*mib), minio.GetObjectOptions{}))
	part := make([]byte, 100)
	must(object.Seek(-100, io.SeekEnd))
	must(io.ReadFull(object, part))
	check(bytes.Equal(part, data("object", 9*mib)[9*mib-100:]), "the end of an object")
	passed("objects", "seeking")
	must(mc.CopyObject(ctx, minio.CopyDestOptions{Bucket: bucket, Object: "copy ü+%"}, minio.CopySrcOptions{Bucket: bucket, Object: "size/1000"}))
	check(bytes.Equal(minioRead("copy ü+%", minio.GetObjectOptions{}), data("object", 1000)), "a copy")
	passed("objects", "copies")
	_, err := mc.StatObject(ctx, bucket, "absent", minio.StatObjectOptions{})
	minioRefused(minio.NoSuchKey, err)
	passed("objects", "errors by their codes")
}

func minioMultipart() {
	content := data("parts", 17*mib+5)
	minioPut("parts", content, -1, minio.PutObjectOptions{PartSize: 5 * mib})
	check(bytes.Equal(minioRead("parts", minio.GetObjectOptions{}), content), "a stream in parts")
	passed("multipart", "a stream of unknown length")
	source := minio.CopySrcOptions{Bucket: bucket, Object: "parts"}
	must(mc.ComposeObject(ctx, minio.CopyDestOptions{Bucket: bucket, Object: "composed"}, source, source))
	check(bytes.Equal(minioRead("composed", minio.GetObjectOptions{}), slices.Concat(content, content)), "an object made of others")
	passed("multipart", "an object composed of others")
}

func minioPresigned() {
	put := must(mc.PresignedPutObject(ctx, bucket, "signed ü+%", time.Minute))
	status, answer := plain("PUT", put.String(), "text")
	check(status == 200, "a presigned PUT: %d %s", status, answer)
	get := must(mc.PresignedGetObject(ctx, bucket, "signed ü+%", time.Minute, url.Values{"response-content-type": {"text/x"}}))
	status, answer = plain("GET", get.String(), "")
	check(status == 200 && answer == "text", "a presigned GET: %d %s", status, answer)
	passed("access", "presigned URLs")
	policy := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":["*"]},"Action":["s3:GetObject"],` +
		`"Resource":["arn:aws:s3:::first/size/*"]}]}`
	done(mc.SetBucketPolicy(ctx, bucket, policy))
	status, _ = plain("GET", os.Getenv("ENDPOINT")+"/first/size/1", "")
	check(status == 200, "a public object: %d", status)
	check(strings.Contains(must(mc.GetBucketPolicy(ctx, bucket)), "first/size/*"), "the policy")
	done(mc.SetBucketPolicy(ctx, bucket, "")) // removes it
	status, _ = plain("GET", os.Getenv("ENDPOINT")+"/first/size/1", "")
	check(status == 403, "an object that is not public any more: %d", status)
	passed("access", "bucket policies")
}

func minioKeys(options minio.ListObjectsOptions) []string {
	var keys []string
	for entry := range mc.ListObjects(ctx, bucket, options) {
		done(entry.Err)
		keys = append(keys, entry.Key)
	}
	return keys
}

func minioListings() {
	var keys []string
	for i := range 11 {
		keys = append(keys, fmt.Sprintf("list/%02d +%%&<ü>/x", i))
		minioPut(keys[i], nil, 0, minio.PutObjectOptions{})
	}
	for _, first := range []bool{false, true} {
		got := minioKeys(minio.ListObjectsOptions{Prefix: "list/", Recursive: true, MaxKeys: 4, UseV1: first})
		check(slices.Equal(got, keys), "a listing in pages: %v", got)
	}
	check(len(minioKeys(minio.ListObjectsOptions{Prefix: "list/"})) == len(keys), "folders")
	passed("listings", "pages of both versions, folders")
	gone := make(chan minio.ObjectInfo, len(keys))
	for _, key := range keys {
		gone <- minio.ObjectInfo{Key: key}
	}
	close(gone)
	for failure := range mc.RemoveObjects(ctx, bucket, gone, minio.RemoveObjectsOptions{}) {
		done(failure.Err)
	}
	check(len(minioKeys(minio.ListObjectsOptions{Prefix: "list/", Recursive: true})) == 0, "objects are left")
	passed("objects", "many deleted at once")
}

func minioVersions() {
	done(mc.EnableVersioning(ctx, bucket))
	old := minioPut("kept", []byte("old"), 3, minio.PutObjectOptions{}).VersionID
	minioPut("kept", []byte("new"), 3, minio.PutObjectOptions{})
	done(mc.RemoveObject(ctx, bucket, "kept", minio.RemoveObjectOptions{}))
	check(string(minioRead("kept", minio.GetObjectOptions{VersionID: old})) == "old", "an older version")
	markers := 0
	for entry := range mc.ListObjects(ctx, bucket, minio.ListObjectsOptions{Prefix: "kept", WithVersions: true}) {
		done(entry.Err)
		if entry.IsDeleteMarker {
			markers++
		}
	}
	check(markers == 1, "%d delete markers", markers)
	passed("versions", "older versions and delete markers")
}

func minioLocks() {
	done(mc.MakeBucket(ctx, "locked", minio.MakeBucketOptions{ObjectLocking: true}))
	mode, validity, unit := minio.Governance, uint(1), minio.Days
	done(mc.SetBucketObjectLockConfig(ctx, "locked", &mode, &validity, &unit))
	put := must(mc.PutObject(ctx, "locked", "key", strings.NewReader("x"), 1, minio.PutObjectOptions{}))
	kept, until, err := mc.GetObjectRetention(ctx, "locked", "key", put.VersionID)
	done(err)
	check(*kept == minio.Governance && time.Until(*until) > 23*time.Hour, "%v until %v", *kept, until)
	minioRefused("AccessDenied", mc.RemoveObject(ctx, "locked", "key", minio.RemoveObjectOptions{VersionID: put.VersionID}))
	hold := minio.LegalHoldEnabled
	done(mc.PutObjectLegalHold(ctx, "locked", "key", minio.PutObjectLegalHoldOptions{Status: &hold}))
	free := minio.RemoveObjectOptions{VersionID: put.VersionID, GovernanceBypass: true}
	minioRefused("AccessDenied", mc.RemoveObject(ctx, "locked", "key", free))
	hold = minio.LegalHoldDisabled
	done(mc.PutObjectLegalHold(ctx, "locked", "key", minio.PutObjectLegalHoldOptions{Status: &hold}))
	done(mc.RemoveObject(ctx, "locked", "key", free))
	passed("locks", "a bucket's retention, legal hold, bypass")
}

func minioSettings() {
	set := must(tags.NewTags(map[string]string{"team": "storage"}, true))
	done(mc.PutObjectTagging(ctx, bucket, "parts", set, minio.PutObjectTaggingOptions{}))
	check(must(mc.GetObjectTagging(ctx, bucket, "parts", minio.GetObjectTaggingOptions{})).ToMap()["team"] == "storage", "tags")
	passed("settings", "tags")
	rules := lifecycle.NewConfiguration()
	rules.Rules = []lifecycle.Rule{{ID: "old", Status: "Enabled", RuleFilter: lifecycle.Filter{Prefix: "logs/"},
		Expiration: lifecycle.Expiration{Days: 30}}}
	done(mc.SetBucketLifecycle(ctx, bucket, rules))
	got := must(mc.GetBucketLifecycle(ctx, bucket)).Rules
	check(len(got) == 1 && got[0].Expiration.Days == 30, "%v", got)
	passed("settings", "lifecycle rules")
	done(mc.SetBucketEncryption(ctx, bucket, sse.NewConfigurationSSES3()))
	check(must(mc.GetBucketEncryption(ctx, bucket)).Rules[0].Apply.SSEAlgorithm == "AES256", "encryption")
	passed("encryption", "a bucket's default")
}
