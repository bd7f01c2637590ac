# web: the web application in Chromium, against the real server. NAME.py sets up the server and runs NAME.mjs.
function(gabion_web name)
  gabion_script_test(web.${name} integration ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${ARGN})
endfunction()

gabion_web(cluster_nodes)
gabion_web(standalone_admin)
gabion_web(tenant)
gabion_web(account)
gabion_web(openid ${CMAKE_CURRENT_BINARY_DIR}/openid)
gabion_web(files)
gabion_web(uploads)
gabion_web(sharing)
