# compat: real clients, unmodified, against `gabion serve` over six drives. One test per client, skipped by name where the
# client is not installed.
function(gabion_compat name script)
  gabion_script_test(compat.${name} compat ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
endfunction()

gabion_compat(aws-cli aws_cli.py)
gabion_compat(boto3 boto3_client.py)
gabion_compat(boto3-versions boto3_versions.py)
gabion_compat(boto3-access boto3_access.py)
gabion_compat(boto3-web boto3_web.py)
gabion_compat(public-suites public_suites.py)
gabion_compat(boto3-reports boto3_reports.py)
gabion_compat(browser browser.py)
gabion_compat(boto3-encryption boto3_encryption.py)
gabion_compat(s3cmd s3cmd.py)
gabion_compat(rclone rclone.py)
gabion_compat(restic restic.py)
gabion_compat(s3fs s3fs.py)
gabion_compat(duplicity duplicity.py)
gabion_compat(curl curl.py)
gabion_compat(plain-http plain_http.py)
gabion_compat(aws-sdk-js sdks.py js ${CMAKE_CURRENT_BINARY_DIR}/js aws)
gabion_compat(minio-js sdks.py js ${CMAKE_CURRENT_BINARY_DIR}/js minio)
gabion_compat(aws-sdk-go sdks.py go ${CMAKE_CURRENT_BINARY_DIR}/go aws)
gabion_compat(minio-go sdks.py go ${CMAKE_CURRENT_BINARY_DIR}/go minio)
gabion_compat(aws-sdk-java sdks.py java ${CMAKE_CURRENT_BINARY_DIR}/java)
gabion_compat(aws-sdk-rust sdks.py rust ${CMAKE_CURRENT_BINARY_DIR}/rust)
gabion_compat(iam iam_sts.py ${CMAKE_CURRENT_BINARY_DIR}/openid)
gabion_compat(cluster cluster_gateways.py)

# What these clients notice of faults.
gabion_script_test(fault.cluster_clients fault ${CMAKE_CURRENT_SOURCE_DIR}/cluster_clients.py)

# Two clients share what was installed or built for both.
set_tests_properties(compat.aws-sdk-js compat.minio-js PROPERTIES RESOURCE_LOCK compat-js)
set_tests_properties(compat.aws-sdk-go compat.minio-go PROPERTIES RESOURCE_LOCK compat-go)
