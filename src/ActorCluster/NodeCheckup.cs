using ActorCluster.Settings;
using ActorCluster.Tls;
using Akka.Event;

namespace ActorCluster;

/// <summary>
/// Watches what can go wrong around a running node without an error: its folder, disk, heap, clock, certificates and projections.
/// Requests read the last findings, so that a disk that hangs does not hold them up.
/// </summary>
internal sealed class NodeCheckup(NodeSettings settings, ILoggingAdapter log)
{
    private const int RefusalWarningMs = 60_000;

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(2);

    private readonly CertificateCheck[] _certificates = [.. settings.Tls.Checks(settings.Self.Remoting.Host)];
    private readonly HashSet<string> _seenFiles = [];
    private long _warnsOfRefusalUntil;
    private volatile Findings _last = new([], null, []);

    public Findings Last => _last;

    /// <summary>Less free space than this is warned of.</summary>
    public long LowDiskMiB { get; init; } = 256;

    /// <summary>Null in an application, whose heap is not the node's to judge.</summary>
    public HeapWatch? Heap { get; set; }

    public Func<IEnumerable<string>> OtherWarnings { get; init; } = () => [];

    /// <summary>A connection was beyond <see cref="OpenFiles.ForClients"/>. Any thread may call this.</summary>
    public void NoteRefusedClient() => Volatile.Write(ref _warnsOfRefusalUntil, Environment.TickCount64 + RefusalWarningMs);

    /// <summary>Checks at once, and then regularly until the node has ended. Each new warning is logged once.</summary>
    public async Task RunAsync(Task ended)
    {
        do
        {
            var found = Check();
            foreach (var warning in found.Warnings.Except(_last.Warnings))
            {
                log.Warning("{0}", warning);
            }

            _last = found;
        }
        while (await Task.WhenAny(ended, Task.Delay(Every)).ConfigureAwait(false) != ended);
    }

    private Findings Check()
    {
        var certificates = Array.ConvertAll(_certificates, check => check.Run(DateTimeOffset.UtcNow));
        List<string> warnings = [.. certificates.SelectMany(found => found.Warnings)];

        // SQLite goes on writing to a deleted file. The node is not stopped, because it may hold the last copy of the data.
        if (settings.Journal.IsFile && !File.Exists(DataDirectory.JournalFile(settings.DataDirectory)))
        {
            warnings.Add("journal.db is gone from the node's folder, and its data will be lost when it stops: "
                + "make a backup now, then stop and repair one such member at a time");
        }

        warnings.AddRange(GoneFiles().Select(file => $"{Path.GetFileName(file)} is gone from the node's folder: restart the node"));
        if (OpenFiles.Limit < OpenFiles.Enough)
        {
            warnings.Add($"the process may open only {OpenFiles.Limit} files, so it takes few connections: raise 'ulimit -n'");
        }

        if (Environment.TickCount64 < Volatile.Read(ref _warnsOfRefusalUntil))
        {
            warnings.Add($"connections of clients were refused because about {OpenFiles.ForClients} were open: raise 'ulimit -n'");
        }

        if (!System.Text.Json.JsonSerializer.IsReflectionEnabledByDefault)
        {
            warnings.Add("JsonSerializerIsReflectionEnabledByDefault is false in this application: most HTTP routes and sagas fail");
        }

        Heap?.Check();
        if (Heap?.Problem is { } full)
        {
            warnings.Add(full);
        }

        warnings.AddRange(OtherWarnings());
        var free = FreeBytes();
        if (free < LowDiskMiB << 20)
        {
            warnings.Add($"less than {LowDiskMiB} MiB are free on the disk of the data directory");
        }

        return new(warnings, free, certificates);
    }

    /// <summary>These files are made with the first use of their features.</summary>
    private IEnumerable<string> GoneFiles()
    {
        _seenFiles.UnionWith(new[] { DataDirectory.SharedFile(settings), DataDirectory.ReadModelsFile(settings) }.Where(File.Exists));
        return _seenFiles.Where(file => !File.Exists(file));
    }

    /// <summary>Null if the folder is gone, or on a network share that has no drive.</summary>
    private long? FreeBytes()
    {
        try
        {
            return new DriveInfo(settings.DataDirectory).AvailableFreeSpace;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    internal sealed record Findings(IReadOnlyList<string> Warnings, long? FreeBytes, IReadOnlyList<CertificateFindings> Certificates)
    {
        /// <summary>For callers without a login: no paths of keys, and no names from certificates.</summary>
        public IEnumerable<string> PublicWarnings => Certificates.Where(found => found.Warnings.Count > 0)
            .Select(found => $"tls.{found.Section}: a certificate expires soon or cannot be used; the node's log says more")
            .Concat(Warnings.Except(Certificates.SelectMany(found => found.Warnings)));
    }
}
