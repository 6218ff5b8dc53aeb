using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace ActorCluster.Server.Cli.Keys;

/// <summary>
/// Ends the only program that this process has started, with the processes below it. A shell that is stopped leaves its children running;
/// this process adopts them, and so still finds them. They are found on Linux only.
/// </summary>
internal sealed class ProcessTree
{
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int AdoptOrphans = 36; // PR_SET_CHILD_SUBREAPER

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(20);

    private readonly Process _root;
    private readonly HashSet<int> _asked = [];

    /// <summary>Children that this process has from the one that it replaced, such as the <c>tee</c> of <c>&gt;(tee log)</c>.</summary>
    private readonly List<int> _inherited;

    /// <summary>Create the tree only when the program is to end: adopted processes stay zombies until this one exits.</summary>
    public ProcessTree(Process root)
    {
        (_root, _inherited) = (root, [.. ByParent()[Environment.ProcessId].Except([root.Id])]);
        if (OperatingSystem.IsLinux())
        {
            _ = Control(AdoptOrphans, 1, 0, 0, 0); // If it fails, orphans go on as they do on other systems.
        }
    }

    /// <summary>Asks the program to end, then its children, and waits for them.</summary>
    /// <param name="rootEnded">Ends with the program.</param>
    /// <param name="grace">After this time children are asked though the program runs: a shell runs its trap only after its job.</param>
    public async Task StopAsync(Task rootEnded, TimeSpan grace)
    {
        var jobs = Below();
        if (!OperatingSystem.IsWindows())
        {
            Ask([_root.Id]);
        }

        await Task.WhenAny(rootEnded, Task.Delay(grace));
        Ask([.. Below().Intersect(jobs)]);
        await rootEnded;
        while (Ask(Below()))
        {
            await Task.Delay(LookAgain);
        }
    }

    /// <summary>Kills what is left.</summary>
    /// <returns>False if the program is another user's, and runs on.</returns>
    public async Task<bool> KillAsync()
    {
        while (Below().Count(id => Signal(id, SigKill) == 0) > 0)
        {
            await Task.Delay(LookAgain);
        }

        try
        {
            _root.Kill(entireProcessTree: true);
            return true;
        }
        catch (AggregateException)
        {
            return false;
        }
    }

    private static ILookup<int?, int> ByParent() => (OperatingSystem.IsLinux() ? Directory.GetDirectories("/proc") : [])
        .Select(folder => int.TryParse(Path.GetFileName(folder), out var id) ? id : 0).Where(id => id > 0).ToLookup(ParentOf);

    /// <summary>The running processes of the program.</summary>
    private List<int> Below()
    {
        var byParent = ByParent();
        List<int> below = [.. byParent[Environment.ProcessId].Except(_inherited)];
        for (var i = 0; i < below.Count; i++)
        {
            below.AddRange(byParent[below[i]]);
        }

        return below;
    }

    /// <summary>Null if the process has ended.</summary>
    private static int? ParentOf(int id)
    {
        try
        {
            // "id (name) state parent ..."
            var line = File.ReadAllText($"/proc/{id}/stat");
            var fields = line[(line.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return fields is [] or ["Z", ..] ? null : int.Parse(fields[1], CultureInfo.InvariantCulture);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Signal(int process, int signal);

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Control(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    /// <summary>Sends SIGTERM to each process once.</summary>
    /// <returns>Whether any of them takes signals: one of another user does not.</returns>
    private bool Ask(List<int> processes) => processes.Count(id => Signal(id, _asked.Add(id) ? SigTerm : 0) == 0) > 0;
}
