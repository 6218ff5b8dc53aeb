using System.Diagnostics;
using System.Globalization;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>The program that <c>lock</c> runs. Only on Linux are its children looked for.</summary>
[Collection(nameof(CommandLineNode))]
public sealed class LockedProgramTests(CommandLineNode shared)
{
    private const string Child = "tail -f /dev/null >/dev/null 2>&1 & echo $!";

    private readonly ServedNode _node = shared.Node;

    [TheoryNeeding("linux")]
    [InlineData($"{Child}; kill -TERM $PPID; wait")]
    [InlineData($"trap '{Child}; exit' TERM; kill -TERM $PPID; while :; do :; done")]
    public async Task The_lock_is_released_only_after_the_children_of_a_stopped_program_have_ended(string job)
    {
        var status = $"/proc/{int.Parse((await RunAsync(job)).Output, CultureInfo.InvariantCulture)}/stat";
        Assert.Matches(@"^$|\) Z ", (await Tool.RunAsync(ForeignProgram.Command("cat", status))).Output);
    }

    [FactNeeding("linux")]
    [Long]
    public async Task A_script_that_waits_for_its_job_gets_to_clean_up()
    {
        var run = await RunAsync("trap 'echo cleaned' TERM; sh -c \"kill -TERM $PPID; exec tail -f /dev/null\"; :");
        Assert.Equal("cleaned\n", run.Output);
    }

    [FactNeeding("linux")]
    [Long]
    public async Task A_process_that_the_lock_has_inherited_is_left_alone()
    {
        var own = Locked("kill -TERM $PPID; exec tail -f /dev/null");
        var run = await Tool.RunInShellAsync($"{Child}; exec \"$@\"", own);
        using var inherited = Process.GetProcessById(int.Parse(run.Output, CultureInfo.InvariantCulture));
        var status = (await Tool.RunAsync(ForeignProgram.Command("cat", $"/proc/{inherited.Id}/stat"))).Output;
        inherited.Kill();
        Assert.DoesNotContain(") Z ", status);
    }

    [FactNeeding("unix")]
    [Long]
    public async Task A_file_in_the_working_directory_does_not_hide_a_program_of_the_path()
    {
        await File.WriteAllTextAsync(Path.Combine(_node.Folder, "sh"), "");
        var command = Locked("echo found");
        command.WorkingDirectory = _node.Folder;
        Assert.Equal("found\n", (await Tool.RunAsync(command)).Output);
    }

    [FactNeeding("unix")]
    public async Task A_closed_pipe_ends_its_writer_as_in_a_shell()
    {
        var run = await RunAsync("while echo y; do :; done | head -n 1");
        Assert.Equal(("y\n", ""), (run.Output, run.Error));
    }

    [FactNeeding("unix")]
    public async Task The_program_gets_the_key_and_decides_the_exit_code()
    {
        var run = await RunAsync("echo $ACTORCLUSTER_LOCK_KEY; exit 7");
        Assert.Equal(7, run.ExitCode);
        Assert.StartsWith("a/", run.Output);
        Assert.Equal(128 + UnixSignal.Terminate, (await RunAsync("kill -TERM $PPID; exec tail -f /dev/null")).ExitCode);
    }

    private Task<ToolResult> RunAsync(string job) => Tool.RunAsync(Locked(job));

    private ProcessStartInfo Locked(string job)
    {
        ForeignProgram.Require("unix");
        var command = OwnProcess.Command("lock", "a", "-e", _node.Client, "--", "sh", "-c", job);
        command.Environment["PATH"] = ForeignProgram.FullPath;
        return command;
    }
}
