# files: operations on the files and folders of disks that take several steps of the object layer.
gabion_component(gateway_files LINK common gateway_http gateway_objects)
