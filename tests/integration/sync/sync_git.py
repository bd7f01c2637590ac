"""Git in a synced folder: its ordinary work needs no approval, and hides no accident. Arguments choose cases."""

from outcome import check_equal, need
from sync_choices import added
from sync_client import check_same_tree, run_cases
from sync_people import files, shell

# `fill FOLDER TEXT` writes more files than may be deleted unasked. They are alike, so that a pack stores them as deltas.
PRELUDE = """export GIT_AUTHOR_NAME=a GIT_COMMITTER_NAME=a EMAIL=a@example.com; exec >/dev/null
    fill() { mkdir -p $1; lines=$(seq 3000); for i in $(seq 105); do echo "$lines $i $2" > $1/$i; done; }
    mkdir -p repo; cd repo
"""


def work(computer, script, code=0):
    shell(computer, PRELUDE + script)
    computer.sync(code=code)


def repository(scene, options=""):
    """Returns two computers. The branch "full" has the files in src, and "bare" has none."""
    laptop = added(scene)
    work(laptop, f"""git init -b bare --template= {options}; git commit --allow-empty -m 1
                     git switch -qc full; fill src/deep; git add src; git commit -m 2""")
    return laptop, added(scene, name="desktop")


def unasked(computers, *rounds):
    """The other computer is off during the scripts of each round."""
    laptop, desktop = computers
    for scripts in rounds:
        for script in scripts:
            work(laptop, script)
        desktop.sync()
    check_same_tree(desktop.tree(), laptop.tree(), "the other computer")


def asked(computer, script):
    work(computer, script, code=5)
    computer.run("reject-deletes")
    computer.sync()


def switches(scene):
    unasked(repository(scene),
            ["git update-index --split-index; git switch -q bare", "git switch -q full"],
            ["fill src/deep edited; git commit -am 3; git switch -q bare", "fill new"],
            ["git switch -qc new; git add new; git commit -m 4; git gc -q; git switch -q bare"])


def packs_and_linked_tree(scene):
    unasked(repository(scene, "--object-format=sha256"),
            ["git -c core.autocrlf=true worktree add -q ../linked; for i in $(seq 105); do git tag $i; done"],
            ["git -c repack.useDeltaBaseOffset=false gc -q; git -C ../linked switch -qf bare"])


def accidents(scene):
    laptop, _ = repository(scene)
    for script in ("rm -rf ../repo", "git switch -qc new; rm -r src", "git rm -r --cached src; git commit -m 3; rm -r src",
                   "git reset full; git switch -q bare; rm -rf .git; git init -q --template="):
        asked(laptop, script)


def content_that_git_lacks(scene):
    laptop, desktop = repository(scene)
    work(laptop, "git gc -q; git switch -q bare; fill src/deep unseen")
    desktop.sync()
    for script in "rm -r src", "git add src; git reset --hard", "rm -rf .git/objects/??":
        asked(laptop, script)
    scene.disk.delete("repo/src")
    desktop.sync(code=5)
    check_equal(len(list(desktop.folder.glob("repo/src/deep/*"))), 105, "the files on the other computer")


def pack_is_deleted_too(scene):
    laptop, desktop = repository(scene)
    unasked((laptop, desktop), ["git gc -q"])
    work(laptop, "git switch -q bare")
    scene.disk.delete("repo/.git/objects/pack")
    desktop.sync(code=5)


def commit_in_moved_repository(scene):
    laptop, _ = repository(scene)
    scene.disk.move("repo", "archive/repo")
    shell(laptop, PRELUDE + "sed -i 1d src/deep/1; git commit -am 3")
    wanted = {"archive/" + path: data for path, data in laptop.tree().items()}
    laptop.sync()
    check_same_tree(files(laptop.tree()), files(wanted), "the repository")


def references_of_moved_repository(scene):
    laptop, desktop = repository(scene)
    desktop.sync()
    for old, new, order in ("repo", "moved", (desktop, laptop)), ("moved", "repo", (laptop, desktop)):
        shell(laptop, f"git -C {old} branch topic-{old}")
        laptop.sync()
        desktop.sync()
        shell(laptop, f"git -C {old} branch -qD topic-{old}; git -C {old} pack-refs --all")
        shell(desktop, f"mv {old} {new}")
        for computer in order * 2:
            computer.sync()
        check_equal(files(scene.disk.contents(f"{new}/.git/refs")), {}, "the loose references")
    whole = files(scene.disk.contents())
    scene.disk.move("repo", "filed/repo")
    shell(laptop, "rm -rf repo")
    laptop.sync()
    check_same_tree(files(laptop.tree()), {"filed/" + path: data for path, data in whole.items()}, "a filed repository")


def switch_in_moved_repository(scene):
    laptop, desktop = repository(scene)
    for old, new, order in ("repo", "filed/repo", (desktop, laptop)), ("filed/repo", "repo", (laptop, desktop)):
        shell(laptop, f"git -C {old} switch -q full")
        laptop.sync()
        desktop.sync()
        shell(laptop, f"git -C {old} switch -q bare")
        shell(desktop, f"mkdir -p filed; mv {old} {new}")
        for computer in order * 2:
            computer.sync()
        check_equal([each["name"] for each in scene.disk.children(new)], [".git"], "the work tree")


def commit_in_deleted_repository(scene):
    laptop, desktop = added(scene), added(scene, name="desktop")
    work(laptop, "git init -b main --template=; echo a > a; git add a; git commit -m 1")
    desktop.sync()
    for order in (desktop, laptop), (laptop, desktop):
        shell(desktop, "rm -rf repo")
        shell(laptop, PRELUDE + "echo b >> b; git add b; git commit -m 2")
        wanted = laptop.tree()
        for computer in order * 2:
            computer.sync()
        check_same_tree(files(desktop.tree()), files(wanted), "the repository")
    shell(desktop, "rm -rf repo")
    desktop.sync()
    laptop.sync()
    check_equal(laptop.tree(), {}, "a repository without new work")


def commit_on_pruned_branch(scene):
    laptop, desktop = added(scene), added(scene, name="desktop")
    work(laptop, "git init -b main --template=; git commit --allow-empty -m 1")
    for name, order in ("a", (laptop, desktop)), ("b", (desktop, laptop)):
        work(laptop, f"git branch {name} $(git commit-tree -m {name} main^{{tree}})")
        desktop.sync()
        shell(laptop, PRELUDE + f"git branch -D {name}; git prune")
        shell(desktop, PRELUDE + f"git branch next-{name} $(git commit-tree -m next -p {name} main^{{tree}})")
        for computer in order * 2:
            computer.sync()
        work(laptop, f"git log next-{name}")


def commits_on_one_branch(scene):
    laptop, desktop = added(scene), added(scene, name="desktop")
    work(laptop, "git init -b main --template=; git commit --allow-empty -m 1")
    desktop.sync()
    work(laptop, "git commit --allow-empty -m ann")
    work(desktop, "git commit --allow-empty -m bob")
    desktop.says("main_(conflict_", "conflicts")
    work(desktop, "test $(git rev-list --count --branches) = 3")


def commit_in_packed_and_moved_repository(scene):
    laptop, desktop = added(scene), added(scene, name="desktop")
    work(laptop, "git init -b main --template=; git commit --allow-empty -m 1")
    desktop.sync()
    shell(laptop, "mkdir filed; mv repo filed")
    laptop.sync()
    shell(laptop, "git -C filed/repo pack-refs --all")
    laptop.sync()
    work(desktop, "git commit --allow-empty -m 2")
    laptop.sync()
    shell(laptop, "test $(git -C filed/repo rev-list --count main) = 2")


def status_on_another_computer(scene):
    """It rewrites the index there, which must not replace the index of a commit or of staged work."""
    laptop, desktop = added(scene), added(scene, name="desktop")
    formats = {"usual": ("sha1", 2), "compact": ("sha1", 4), "long": ("sha256", 2), "both": ("sha256", 4)}

    def in_each(computer, script):
        shell(computer, PRELUDE + f"for name in {' '.join(formats)}; do cd $name; {script}; cd ..; done")

    for name, (digest, version) in formats.items():
        shell(laptop, PRELUDE + f"git init -b main --template= --object-format={digest} {name}; cd {name}; "
                                f"git config index.version {version}")
    in_each(laptop, "echo 1 | tee part1 part2 part3; git add .; git commit -m 1")
    laptop.sync()
    desktop.sync()
    for order in (desktop, laptop), (laptop, desktop):
        in_each(desktop, 'old=$(cksum .git/index); git status; test "$old" != "$(cksum .git/index)"')
        in_each(laptop, "echo 2 >> part1; git commit -am 2; echo 3 >> part2; git add part2")
        for computer in order * 2:
            computer.sync()
        for computer in order:
            in_each(computer, 'test "$(git --no-optional-locks status --porcelain)" = "M  part2"')
        check_equal([path for path in laptop.tree() if "conflict" in path], [], "the conflict copies")


def staged_on_both_computers(scene):
    laptop, desktop = added(scene), added(scene, name="desktop")
    work(laptop, "git init -b main --template=; echo a > a; git add a; git commit -m 1")
    desktop.sync()
    work(laptop, "echo b > b; git add b")
    work(desktop, "echo c > c; git add c")
    check_equal(len(list(desktop.folder.glob("repo/.git/index*"))), 2, "the index and its conflict copy")


if __name__ == "__main__":
    need("git")
    run_cases([switches, packs_and_linked_tree, accidents, content_that_git_lacks, pack_is_deleted_too,
               commit_in_moved_repository, references_of_moved_repository, switch_in_moved_repository,
               commit_in_deleted_repository, commit_on_pruned_branch, commits_on_one_branch,
               commit_in_packed_and_moved_repository, status_on_another_computer, staged_on_both_computers])
