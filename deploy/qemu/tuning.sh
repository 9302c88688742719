# shellcheck shell=bash
# Sourced: the kernel arguments of emulated machines.
# Hardening, self-tests and recompiling cost an emulated processor minutes. So does AVX, hence its old model.
tuning="mitigations=off cryptomgr.notests init_on_alloc=0 nowatchdog audit=0"
# The timer check at boot panics if the host delays the emulator just then.
tuning+=" no_timer_check"
for setting in EnableWriteXorExecute TC_CallCounting TieredPGO ThreadPool_UnfairSemaphoreSpinLimit; do tuning+=" systemd.setenv=DOTNET_$setting=0"; done
