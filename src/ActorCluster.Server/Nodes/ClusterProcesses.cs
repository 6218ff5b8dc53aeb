using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Terminal;
using ActorCluster.Settings;

namespace ActorCluster.Server.Nodes;

/// <summary>The node processes of a cluster on this machine: starts them, keeps them running, stops them.</summary>
internal sealed class ClusterProcesses : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly Backoff Restarts = Backoff.OfMilliseconds(100, 900);
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(5);

    private readonly ClusterLayout layout;
    private readonly bool restart;
    private readonly Action<string, string> print;
    private readonly Dictionary<string, NodeChild> children = [];
    private readonly HashSet<string> ended = [];
    private readonly List<Task> guards = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock state = new();
    private readonly FileStream claim;

    private ClusterProcesses(ClusterLayout layout, bool restart, Action<string, string> print, FileStream claim)
    {
        this.layout = layout;
        this.restart = restart;
        this.print = print;
        this.claim = claim;
    }

    /// <summary>The nodes as they run now.</summary>
    public IReadOnlyList<RunningNode> Nodes
    {
        get
        {
            lock (state) return [.. layout.Nodes.Select(node => node with { Pid = children.TryGetValue(node.Name, out var child) ? child.Pid : 0 })];
        }
    }

    /// <summary>Whether a node has ended and is not started again.</summary>
    public bool HasEnded(string name)
    {
        lock (state) return ended.Contains(name);
    }

    /// <summary>Ends when no node runs any more and none will be started.</summary>
    public Task WhenAllEnded => Task.WhenAll(guards);

    /// <summary>Starts every node.</summary>
    /// <param name="layout">The nodes.</param>
    /// <param name="restart">A node whose process ends is started again.</param>
    /// <param name="fresh">The nodes' data is deleted first.</param>
    /// <param name="print">Takes each line that a node prints, behind the node's name.</param>
    /// <exception cref="StartRefusedException">Something stands in the way; nothing was started.</exception>
    public static ClusterProcesses Start(ClusterLayout layout, bool restart, bool fresh, Action<string, string> print)
    {
        if (layout.Obstacles() is { Count: > 0 } obstacles) throw new StartRefusedException(obstacles);
        var claim = Claim(layout.DataDirectory);
        try
        {
            if (fresh) Forget(layout);
            Offline.NewCluster.PermitIfEmpty(layout.DataDirectory);
        }
        catch
        {
            claim.Dispose();
            throw;
        }

        var cluster = new ClusterProcesses(layout, restart, print, claim);
        File.WriteAllText(layout.SettingsFile, layout.Settings);
        foreach (var node in layout.Nodes) cluster.StartChild(node);
        cluster.Record();
        foreach (var node in layout.Nodes) cluster.guards.Add(cluster.GuardAsync(node));
        return cluster;
    }

    /// <summary>What a node accepts from a program that can read its files.</summary>
    internal Credentials CredentialsOf(RunningNode node) => new(layout.Tls.GetValueOrDefault(node.Name)?.Handshakes());

    /// <summary>Writes a line to the standard input of a node that runs.</summary>
    internal Task TellAsync(string name, string line)
    {
        lock (state) return children[name].TellAsync(line);
    }

    /// <summary>Whether a node with an archive has failed at its stop.</summary>
    internal bool HasStopFailed { get; private set; }

    /// <summary>Stops every node gracefully and waits for the last one.</summary>
    public async Task StopAsync()
    {
        NodeChild[] running;
        lock (state)
        {
            stopping.Cancel();
            running = [.. children.Values];
        }

        // A node waits for the archive while its uploads advance, and gives up by itself.
        await Task.WhenAll(running.Select(child => child.StopAsync(layout.HasArchive ? Timeout.InfiniteTimeSpan : Patience)));
        var exitCodes = await Task.WhenAll(running.Select(child => child.WhenEndedAsync()));
        HasStopFailed |= layout.HasArchive && exitCodes.Contains(ExitCodes.Failed);
        await WhenAllEnded;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await claim.DisposeAsync();
        stopping.Dispose();
    }

    private static FileStream Claim(string dataDirectory)
    {
        try
        {
            return new FileStream(Path.Combine(dataDirectory, "up.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException)
        {
            throw new StartRefusedException([$"another cluster already runs in {dataDirectory}; stop it or give another --data"]);
        }
    }

    /// <summary>Deletes the data of every node that was ever here, and not only of those that start now.</summary>
    private static void Forget(ClusterLayout layout)
    {
        var folders = EarlierNodes.FoldersIn(layout.DataDirectory)
            .Select(folder => (Path: folder, IsInUse: OfflineDataDirectory.IsInUse(folder)))
            .Where(folder => folder.IsInUse is not null || layout.Nodes.Any(node => node.Name == Path.GetFileName(folder.Path))).ToList();
        if (folders.Where(folder => folder.IsInUse is true).Select(folder => folder.Path).ToList() is { Count: > 0 } used)
        {
            throw new StartRefusedException([.. used.Select(folder => $"{folder} cannot be deleted: another process runs this node; stop it first")]);
        }

        folders.ForEach(folder => DiskNames.DeleteFolder(folder.Path));
        Backups.RestoreFolder.Delete(Path.Combine(layout.DataDirectory, Backups.BackupFile.RestoreName));
    }

    private NodeChild StartChild(RunningNode node)
    {
        lock (state) return children[node.Name] = NodeChild.Start(layout, node, print);
    }

    private async Task GuardAsync(RunningNode node)
    {
        var failures = 0;
        while (true)
        {
            NodeChild child;
            lock (state) child = children[node.Name];
            var exitCode = await child.WhenEndedAsync();
            lock (state)
            {
                children.Remove(node.Name);
                child.CloseInput();
            }

            TryRecord(node);
            if (stopping.IsCancellationRequested) return;
            var again = restart && exitCode is not (ExitCodes.Refused or ExitCodes.Removed or ExitCodes.WrongData);
            print(node.Name, $"process {child.Pid} ended with exit code {exitCode}{(again ? "; starting it again" : "")}");
            if (!again)
            {
                lock (state) ended.Add(node.Name);
                if (NextStep(node.Name, exitCode) is { } step) print(node.Name, step);
                return;
            }

            failures = child.Age > Settled ? 0 : failures;
            do
            {
                await Task.Delay(Restarts.After(++failures), stopping.Token).ContinueWith(_ => { }, TaskScheduler.Default);
                if (stopping.IsCancellationRequested)
                {
                    return;
                }
            }
            while (!TryRestart(node));

            TryRecord(node);
        }
    }

    private bool TryRestart(RunningNode node)
    {
        try
        {
            lock (state)
            {
                return !stopping.IsCancellationRequested && StartChild(node) is not null;
            }
        }
        catch (System.ComponentModel.Win32Exception cause)
        {
            print(node.Name, $"its process cannot be started: {cause.Message}");
            return false;
        }
    }

    /// <summary>A full disk must not end the guard of a node.</summary>
    private void TryRecord(RunningNode node)
    {
        try
        {
            Record();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            print(node.Name, $"{layout.NodesFile} is out of date: {cause.Message}");
        }
    }

    /// <summary>What mends a node that is not started again.</summary>
    private string? NextStep(string name, int exitCode) => exitCode switch
    {
        ExitCodes.WrongData when layout.Nodes.Count > 1 => "to get its data from the other members, while they run: "
            + $"actorcluster member repair {name} --config {ShellWord.Of(layout.SettingsFile)} --data {ShellWord.Of(layout.DataDirectory)}",
        ExitCodes.Removed => $"it is no member any more; the next start does without it, and {Path.Combine(layout.DataDirectory, name)} can be deleted",
        ExitCodes.Refused => "it was refused for the reason above; start again once that is mended",
        _ => null,
    };

    private void Record()
    {
        lock (state) NodesFile.Write(layout.NodesFile, Nodes);
    }
}

/// <summary>A cluster was not started, and nothing of it was.</summary>
internal sealed class StartRefusedException(IReadOnlyList<string> reasons) : Exception(string.Join(Environment.NewLine, reasons))
{
    /// <summary>Why, a line each.</summary>
    public IReadOnlyList<string> Reasons { get; } = reasons;
}
