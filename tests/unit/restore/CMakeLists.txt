gabion_test(restore_test unit SOURCES restore_test.cc LINK backup_restore gateway_iam_api)
