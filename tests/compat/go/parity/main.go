// minio-go for minio_parity.py. Prints [name, result] for each call.
package main

import (
	"context"
	"encoding/json"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
	"github.com/minio/minio-go/v7/pkg/notification"
)

const bucket = "gopher"

var ctx = context.Background()

func report(name string, result any, err error) {
	if err != nil {
		result = map[string]string{"failed": minio.ToErrorResponse(err).Code}
	}
	if err := json.NewEncoder(os.Stdout).Encode([]any{name, result}); err != nil {
		panic(err)
	}
}

func objects(s3 *minio.Client) {
	options := minio.PutObjectOptions{UserMetadata: map[string]string{"City": "Köln"}, PartSize: 5 << 20}
	options.SetMatchETagExcept("*")
	for _, when := range []string{"first", "again"} {
		info, err := s3.PutObject(ctx, bucket, "a+b c", strings.NewReader(strings.Repeat("x", 6<<20)), 6<<20, options)
		report("conditional PutObject, "+when, info.ETag, err)
	}
	stat, err := s3.StatObject(ctx, bucket, "a+b c", minio.StatObjectOptions{})
	report("StatObject", []any{stat.Size, stat.ContentType, stat.UserMetadata}, err)
	source := minio.CopySrcOptions{Bucket: bucket, Object: "a+b c"}
	info, err := s3.ComposeObject(ctx, minio.CopyDestOptions{Bucket: bucket, Object: "twice"}, source, source)
	report("ComposeObject", info.Size, err)
	for each := range s3.ListObjects(ctx, bucket, minio.ListObjectsOptions{WithVersions: true}) {
		report("ListObjects", []any{each.Key, each.Size, each.IsLatest}, each.Err)
	}
}

func settings(s3 *minio.Client) {
	rules := &lifecycle.Configuration{Rules: []lifecycle.Rule{
		{ID: "all", Status: "Enabled", Expiration: lifecycle.Expiration{Days: 9, DeleteAll: true}},
		{ID: "markers", Status: "Enabled", DelMarkerExpiration: lifecycle.DelMarkerExpiration{Days: 3}},
		{ID: "prefix", Status: "Enabled", Prefix: "tmp/", Expiration: lifecycle.Expiration{Days: 1}},
	}}
	report("SetBucketLifecycle", nil, s3.SetBucketLifecycle(ctx, bucket, rules))
	rules, err := s3.GetBucketLifecycle(ctx, bucket)
	report("GetBucketLifecycle", rules, err)

	queue := notification.NewConfig(notification.NewArn("minio", "sqs", "", "HOOK", "webhook"))
	queue.AddEvents(notification.ObjectCreatedAll, notification.ObjectAccessedGet)
	queue.AddFilterPrefix("in/")
	var wanted notification.Configuration
	wanted.AddQueue(queue)
	report("SetBucketNotification", nil, s3.SetBucketNotification(ctx, bucket, wanted))
	stored, err := s3.GetBucketNotification(ctx, bucket)
	report("GetBucketNotification", stored.QueueConfigs, err)
}

func main() {
	keys := credentials.NewStaticV4(os.Getenv("ACCESS_KEY"), os.Getenv("SECRET_KEY"), "")
	s3, err := minio.New(os.Getenv("HOST"), &minio.Options{Creds: keys})
	if err != nil {
		panic(err)
	}
	report("MakeBucket", nil, s3.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}))
	report("MakeBucket again", nil, s3.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}))
	report("EnableVersioning", nil, s3.EnableVersioning(ctx, bucket))
	objects(s3)
	settings(s3)
	force := minio.RemoveBucketOptions{ForceDelete: true}
	report("RemoveBucket with ForceDelete", nil, s3.RemoveBucketWithOptions(ctx, bucket, force))
}
