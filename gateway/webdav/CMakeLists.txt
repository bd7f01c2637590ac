# webdav
