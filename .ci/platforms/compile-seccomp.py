# Compiles a seccomp profile of Podman or Docker for bubblewrap: compile-seccomp.py PROFILE.json OUTPUT
import json
import sys

import seccomp

profile = json.load(open(sys.argv[1]))


def action_of(name, errno):
    return seccomp.ALLOW if name == "SCMP_ACT_ALLOW" else seccomp.ERRNO(errno)


def applies(rule):
    """To a container on x86-64 without added capabilities."""
    includes, excludes = rule.get("includes") or {}, rule.get("excludes") or {}
    is_for_cpu = "amd64" in includes.get("arches", ["amd64"]) and "amd64" not in excludes.get("arches", [])
    return is_for_cpu and not includes.get("caps")


default = action_of(profile["defaultAction"], profile["defaultErrnoRet"])
rules = seccomp.SyscallFilter(default)
for rule in filter(applies, profile["syscalls"]):
    action = action_of(rule["action"], rule.get("errnoRet", 1))
    conditions = [
        seccomp.Arg(each["index"], getattr(seccomp, each["op"].removeprefix("SCMP_CMP_")), each["value"], each.get("valueTwo", 0))
        for each in rule.get("args") or []
    ]
    for name in rule["names"]:
        is_known = seccomp.resolve_syscall(seccomp.Arch.NATIVE, name) >= 0
        if is_known and action != default:
            rules.add_rule(action, name, *conditions)
with open(sys.argv[2], "wb") as output:
    rules.export_bpf(output)
