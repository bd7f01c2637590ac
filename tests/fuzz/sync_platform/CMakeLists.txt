gabion_fuzz(fuzz_ignore_rules SOURCES fuzz_ignore_rules.cc LINK sync)
gabion_fuzz(fuzz_replaced_journal SOURCES fuzz_replaced_journal.cc LINK sync)
gabion_fuzz(fuzz_windows_texts SOURCES fuzz_windows_texts.cc LINK sync)
