# The rules of the tree as tests: dependencies point down, and the habits that a program can check.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tidy_layers COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/layers.py ${PROJECT_SOURCE_DIR})
add_test(NAME tidy_habits COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/habits.py ${PROJECT_SOURCE_DIR})
add_test(NAME tidy_links COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/links.py ${PROJECT_SOURCE_DIR})
set_tests_properties(tidy_layers tidy_habits tidy_links PROPERTIES LABELS unit)
