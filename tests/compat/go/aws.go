package main

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/feature/s3/transfermanager"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
)

var (
	ctx   = context.Background()
	first = aws.String(bucket)
	sdk   *s3.Client
)

func awsSdk() {
	keys := credentials.NewStaticCredentialsProvider(os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), "")
	// What config.LoadDefaultConfig gives; that package would only make the program take longer to build.
	defaults := aws.Config{Region: "us-east-1", Credentials: keys, RetryMaxAttempts: 1,
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenSupported,
		ResponseChecksumValidation: aws.ResponseChecksumValidationWhenSupported}
	sdk = s3.NewFromConfig(defaults, func(o *s3.Options) {
		o.BaseEndpoint, o.UsePathStyle = aws.String(os.Getenv("ENDPOINT")), true
	})
	must(sdk.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: first}))
	awsObjects()
	awsConditions()
	awsMultipart()
	awsPresigned()
	awsListings()
	awsVersions()
	awsLocks()
	awsSettings()
}

func awsPut(key string, body io.Reader) *s3.PutObjectOutput {
	return must(sdk.PutObject(ctx, &s3.PutObjectInput{Bucket: first, Key: &key, Body: body}))
}

func awsRead(in s3.GetObjectInput) []byte {
	if in.Bucket == nil {
		in.Bucket = first
	}
	got := must(sdk.GetObject(ctx, &in))
	defer got.Body.Close()
	return must(io.ReadAll(got.Body)) // the SDK compares the checksum at the end
}

func awsRefused(code string, err error) {
	var refusal smithy.APIError
	check(errors.As(err, &refusal) && refusal.ErrorCode() == code, "want %s, got %v", code, err)
}

func awsObjects() {
	for _, size := range []int{0, 1, 1000, 70_000, mib + 17, 9 * mib} {
		key, content := fmt.Sprintf("size/%d", size), data("object", size)
		put := must(sdk.PutObject(ctx, &s3.PutObjectInput{Bucket: first, Key: &key, Body: bytes.NewReader(content),
			Metadata: map[string]string{"colour": "blue"}, ContentType: aws.String("text/x-test")}))
		check(*put.ETag == fmt.Sprintf(`"%x"`, md5.Sum(content)), "the ETag of %d bytes", size)
		check(put.ChecksumCRC32 != nil, "PutObject returns the CRC32 that the SDK sends by default")
		check(bytes.Equal(awsRead(s3.GetObjectInput{Key: &key}), content), "%d bytes come back different", size)
	}
	passed("objects", "contents of all sizes")
	head := must(sdk.HeadObject(ctx, &s3.HeadObjectInput{Bucket: first, Key: aws.String("size/1000")}))
	check(head.Metadata["colour"] == "blue" && *head.ContentType == "text/x-test" && *head.ContentLength == 1000, "%v", head)
	passed("objects", "metadata")
	for _, name := range []types.ChecksumAlgorithm{"CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256"} {
		key, content := "sum/"+string(name), data("sum", 200_000)
		must(sdk.PutObject(ctx, &s3.PutObjectInput{Bucket: first, Key: &key, Body: bytes.NewReader(content), ChecksumAlgorithm: name}))
		got := must(sdk.GetObject(ctx, &s3.GetObjectInput{Bucket: first, Key: &key, ChecksumMode: types.ChecksumModeEnabled}))
		check(bytes.Equal(must(io.ReadAll(got.Body)), content), "an object with a checksum")
		sums := []*string{got.ChecksumCRC32, got.ChecksumCRC32C, got.ChecksumCRC64NVME, got.ChecksumSHA1, got.ChecksumSHA256}
		check(len(slices.DeleteFunc(sums, func(sum *string) bool { return sum == nil })) == 1, "one checksum is returned")
		passed("objects", "checksum "+string(name))
	}
	whole := data("object", 9*mib)
	part := awsRead(s3.GetObjectInput{Key: aws.String(fmt.Sprintf("size/%d", 9*mib)), Range: aws.String("bytes=8388600-8388700")})
	check(bytes.Equal(part, whole[8388600:8388701]), "a range across blocks")
	passed("objects", "ranges")
	must(sdk.CopyObject(ctx, &s3.CopyObjectInput{Bucket: first, Key: aws.String("copy ü+%"), CopySource: aws.String(bucket + "/size/1000")}))
	check(bytes.Equal(awsRead(s3.GetObjectInput{Key: aws.String("copy ü+%")}), data("object", 1000)), "a copy")
	passed("objects", "copies")
	_, err := sdk.GetObject(ctx, &s3.GetObjectInput{Bucket: first, Key: aws.String("absent")})
	var missing *types.NoSuchKey
	check(errors.As(err, &missing), "a missing key: %v", err)
	_, err = sdk.HeadObject(ctx, &s3.HeadObjectInput{Bucket: first, Key: aws.String("absent")})
	var notFound *types.NotFound
	check(errors.As(err, &notFound), "a missing key by HEAD: %v", err)
	passed("objects", "errors of the SDK's own types")
}

func awsConditions() {
	once := must(sdk.PutObject(ctx, &s3.PutObjectInput{Bucket: first, Key: aws.String("once"), IfNoneMatch: aws.String("*")}))
	_, err := sdk.PutObject(ctx, &s3.PutObjectInput{Bucket: first, Key: aws.String("once"), IfNoneMatch: aws.String("*")})
	awsRefused("PreconditionFailed", err)
	must(sdk.PutObject(ctx, &s3.PutObjectInput{Bucket: first, Key: aws.String("once"), IfMatch: once.ETag, Body: bytes.NewReader([]byte("2"))}))
	_, err = sdk.PutObject(ctx, &s3.PutObjectInput{Bucket: first, Key: aws.String("once"), IfMatch: once.ETag})
	awsRefused("PreconditionFailed", err)
	passed("objects", "conditional writes")
}

func awsMultipart() {
	content := data("parts", 17*mib+5)
	manager := transfermanager.New(sdk, func(o *transfermanager.Options) { o.PartSizeBytes = 5 * mib })
	must(manager.UploadObject(ctx, &transfermanager.UploadObjectInput{Bucket: first, Key: aws.String("parts"), Body: stream{bytes.NewReader(content)}}))
	check(bytes.Equal(awsRead(s3.GetObjectInput{Key: aws.String("parts")}), content), "a stream in parts")
	passed("multipart", "a stream of unknown length by the transfer manager")
	file := must(os.CreateTemp("", "parts"))
	defer os.Remove(file.Name())
	must(manager.DownloadObject(ctx, &transfermanager.DownloadObjectInput{Bucket: first, Key: aws.String("parts"), WriterAt: file}))
	check(bytes.Equal(must(os.ReadFile(file.Name())), content), "a download in parts")
	passed("multipart", "a download in parts by the transfer manager")
	begun := must(sdk.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: first, Key: aws.String("given up")}))
	must(sdk.UploadPart(ctx, &s3.UploadPartInput{Bucket: first, Key: begun.Key, UploadId: begun.UploadId, PartNumber: aws.Int32(7),
		Body: bytes.NewReader(content[:5000])}))
	parts := must(sdk.ListParts(ctx, &s3.ListPartsInput{Bucket: first, Key: begun.Key, UploadId: begun.UploadId}))
	check(len(parts.Parts) == 1 && *parts.Parts[0].PartNumber == 7 && *parts.Parts[0].Size == 5000, "%v", parts.Parts)
	must(sdk.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: first, Key: begun.Key, UploadId: begun.UploadId}))
	_, err := sdk.ListParts(ctx, &s3.ListPartsInput{Bucket: first, Key: begun.Key, UploadId: begun.UploadId})
	awsRefused("NoSuchUpload", err)
	passed("multipart", "parts listed, an upload given up")
}

func awsPresigned() {
	signer := s3.NewPresignClient(sdk)
	key := aws.String("signed/ü +%&=")
	put := must(signer.PresignPutObject(ctx, &s3.PutObjectInput{Bucket: first, Key: key}))
	status, answer := plain("PUT", put.URL, "text")
	check(status == 200, "a presigned PUT: %d %s", status, answer)
	get := must(signer.PresignGetObject(ctx, &s3.GetObjectInput{Bucket: first, Key: key}))
	status, answer = plain("GET", get.URL, "")
	check(status == 200 && answer == "text", "a presigned GET: %d %s", status, answer)
	status, _ = plain("DELETE", get.URL, "")
	check(status == 403, "a URL for reading deletes: %d", status)
	passed("access", "presigned URLs")
}

func awsListings() {
	var keys []string
	for i := range 11 {
		keys = append(keys, fmt.Sprintf("list/%02d +%%&<ü>/x", i))
		awsPut(keys[i], bytes.NewReader(nil))
	}
	var seen, folders []string
	pages := s3.NewListObjectsV2Paginator(sdk, &s3.ListObjectsV2Input{Bucket: first, Prefix: aws.String("list/"), MaxKeys: aws.Int32(4)})
	for pages.HasMorePages() {
		for _, entry := range must(pages.NextPage(ctx)).Contents {
			seen = append(seen, *entry.Key)
		}
	}
	check(slices.Equal(seen, keys), "a listing in pages: %v", seen)
	pages = s3.NewListObjectsV2Paginator(sdk, &s3.ListObjectsV2Input{Bucket: first, Prefix: aws.String("list/"), MaxKeys: aws.Int32(4),
		Delimiter: aws.String("/")})
	for pages.HasMorePages() {
		for _, entry := range must(pages.NextPage(ctx)).CommonPrefixes {
			folders = append(folders, *entry.Prefix+"x")
		}
	}
	check(slices.Equal(folders, keys), "folders in pages: %v", folders)
	passed("listings", "pages of keys and folders")
	var gone []types.ObjectIdentifier
	for i := range keys {
		gone = append(gone, types.ObjectIdentifier{Key: &keys[i]})
	}
	deleted := must(sdk.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: first, Delete: &types.Delete{Objects: gone}}))
	check(len(deleted.Deleted) == len(keys), "%v", deleted)
	passed("objects", "many deleted at once")
}

func awsVersions() {
	must(sdk.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{Bucket: first,
		VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled}}))
	old := awsPut("kept", bytes.NewReader([]byte("old"))).VersionId
	awsPut("kept", bytes.NewReader([]byte("new")))
	marker := must(sdk.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: first, Key: aws.String("kept")}))
	check(*marker.DeleteMarker, "a deletion makes a marker")
	check(string(awsRead(s3.GetObjectInput{Key: aws.String("kept"), VersionId: old})) == "old", "an older version")
	listed := must(sdk.ListObjectVersions(ctx, &s3.ListObjectVersionsInput{Bucket: first, Prefix: aws.String("kept")}))
	check(len(listed.Versions) == 2 && len(listed.DeleteMarkers) == 1 && *listed.Versions[1].VersionId == *old, "%v", listed)
	passed("versions", "older versions and delete markers")
}

func awsLocks() {
	locked := aws.String("locked")
	must(sdk.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: locked, ObjectLockEnabledForBucket: aws.Bool(true)}))
	put := must(sdk.PutObject(ctx, &s3.PutObjectInput{Bucket: locked, Key: aws.String("key"), Body: bytes.NewReader([]byte("x")),
		ObjectLockMode: types.ObjectLockModeGovernance, ObjectLockRetainUntilDate: aws.Time(time.Now().Add(time.Hour))}))
	_, err := sdk.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: locked, Key: aws.String("key"), VersionId: put.VersionId})
	awsRefused("AccessDenied", err)
	must(sdk.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: locked, Key: aws.String("key"), VersionId: put.VersionId,
		BypassGovernanceRetention: aws.Bool(true)}))
	passed("locks", "governance, and its bypass")
}

func awsSettings() {
	tags := []types.Tag{{Key: aws.String("team"), Value: aws.String("storage")}}
	must(sdk.PutObjectTagging(ctx, &s3.PutObjectTaggingInput{Bucket: first, Key: aws.String("once"), Tagging: &types.Tagging{TagSet: tags}}))
	got := must(sdk.GetObjectTagging(ctx, &s3.GetObjectTaggingInput{Bucket: first, Key: aws.String("once")}))
	check(len(got.TagSet) == 1 && *got.TagSet[0].Value == "storage", "%v", got.TagSet)
	passed("settings", "tags")
	rule := types.LifecycleRule{ID: aws.String("old"), Status: types.ExpirationStatusEnabled, Filter: &types.LifecycleRuleFilter{Prefix: aws.String("logs/")},
		Expiration: &types.LifecycleExpiration{Days: aws.Int32(30)}}
	must(sdk.PutBucketLifecycleConfiguration(ctx, &s3.PutBucketLifecycleConfigurationInput{Bucket: first,
		LifecycleConfiguration: &types.BucketLifecycleConfiguration{Rules: []types.LifecycleRule{rule}}}))
	rules := must(sdk.GetBucketLifecycleConfiguration(ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: first})).Rules
	check(len(rules) == 1 && *rules[0].Expiration.Days == 30 && *rules[0].Filter.Prefix == "logs/", "%v", rules)
	passed("settings", "lifecycle rules")
}
