using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace ActorCluster.Server.Cli;

/// <summary>
/// A program with the processes below it at one moment. A shell that is stopped leaves its children running, and then nothing says whose
/// they were. They are found on Linux only.
/// </summary>
internal sealed class ProcessTree
{
    private const int SigKill = 9;
    private const int SigTerm = 15;

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(20);

    private readonly int _root;
    private readonly List<Entry> _below = [];

    private ProcessTree(int root) => _root = root;

    public static ProcessTree Of(Process process)
    {
        var tree = new ProcessTree(process.Id);
        var all = OperatingSystem.IsLinux() ? Directory.GetDirectories("/proc") : [];
        var byParent = all.Select(folder => int.TryParse(Path.GetFileName(folder), out var id) ? Read(id) : null)
            .OfType<Entry>().ToLookup(entry => entry.Parent);
        tree._below.AddRange(byParent[process.Id]);
        for (var i = 0; i < tree._below.Count; i++)
        {
            tree._below.AddRange(byParent[tree._below[i].Id]);
        }

        return tree;
    }

    /// <summary>Asks the program to end, then those that it has left, and waits for them.</summary>
    public async Task StopAsync(Task rootEnded)
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = Signal(_root, SigTerm); // It fails only if the program has ended meanwhile.
        }

        await rootEnded;
        await EndAsync(SigTerm);
    }

    /// <summary>Kills those that the program has left.</summary>
    public Task KillAsync() => EndAsync(SigKill);

    /// <summary>Null if the process has ended.</summary>
    private static Entry? Read(int id)
    {
        try
        {
            // "id (name) state parent ...", with the time of the start as the 22nd field.
            var line = File.ReadAllText($"/proc/{id}/stat");
            var fields = line[(line.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return fields is [] or ["Z", ..] ? null : new Entry(id, int.Parse(fields[1], CultureInfo.InvariantCulture), fields[19]);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Signal(int process, int signal);

    /// <summary>Does not wait for a process of another user, which takes no signal.</summary>
    private async Task EndAsync(int signal)
    {
        var signalled = _below.Where(entry => entry.IsRunning && Signal(entry.Id, signal) == 0).ToList();
        while (signalled.Exists(entry => entry.IsRunning))
        {
            await Task.Delay(LookAgain);
        }
    }

    private sealed record Entry(int Id, int Parent, string StartedAt)
    {
        public bool IsRunning => Read(Id)?.StartedAt == StartedAt;
    }
}
