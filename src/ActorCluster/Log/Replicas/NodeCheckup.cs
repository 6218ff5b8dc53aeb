using System.IO.Enumeration;
using ActorCluster.Admission;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.Tls;
using Akka.Event;

namespace ActorCluster.Replicas;

/// <summary>
/// Checks a running node for problems that raise no error: in its folder, disk, heap, clock, certificates and projections. Requests read
/// the latest findings, so that a hanging disk does not block them.
/// </summary>
internal sealed class NodeCheckup(NodeSettings settings, Func<DiskSpace?> measureDisk, TimeProvider time, ILoggingAdapter log)
{
    private const int RefusalWarningMs = 60_000;

    public static readonly string FullDisk =
        $"the disk of the data directory is more than {FillLevel.WarningPercent} % full: enlarge it, or delete data";

    private readonly CertificateCheck[] _certificates = [.. settings.Tls.Checks(settings.Self.Remoting.Host)];
    private readonly HashSet<string> _seenFiles = [];
    private bool _hasSeenSnapshot;
    private long _refusalWarningUntil;
    private volatile Findings _last = new([], null, []);

    public Findings Last => _last;

    /// <summary>The node warns if the disk has less free space than this.</summary>
    public long LowDiskMiB { get; init; } = 256;

    /// <summary>A disk that other programs have filled causes no warning while it has this much free space.</summary>
    public long AmpleDiskMiB { get; init; } = 2048;

    /// <summary>
    /// Watches the heap; null if the node is embedded in an application, because the heap then belongs to the application.
    /// </summary>
    public HeapWatch? Heap { get; set; }

    /// <summary>Whether the default log has entries. Its first write creates the segment files.</summary>
    public Func<bool> HasLog { get; init; } = () => false;

    public Func<IEnumerable<string>> OtherWarnings { get; init; } = () => [];

    /// <summary>Records that a connection did not fit into the <see cref="ConnectionBudget"/>. Any thread may call this.</summary>
    public void NoteRefusedClient() => Volatile.Write(ref _refusalWarningUntil, time.NowMs + RefusalWarningMs);

    /// <summary>Checks once, and logs each new warning.</summary>
    public void Run()
    {
        var found = Check();
        foreach (var warning in found.Warnings.Except(_last.Warnings))
        {
            log.Warning("{0}", warning);
        }

        _last = found;
    }

    private Findings Check()
    {
        var certificates = Array.ConvertAll(_certificates, check => check.Run(time.GetUtcNow()));
        List<string> warnings = [.. certificates.SelectMany(found => found.Warnings)];

        // The journal goes on writing to a deleted file. The node is not stopped, because it may hold the last copy of the data.
        if (IsJournalGone())
        {
            warnings.Add("the journal is gone from the node's folder, and its data will be lost when it stops: "
                + "make a backup now, then stop and repair one such member at a time");
        }

        if (AreSnapshotsGone())
        {
            warnings.Add("the snapshots are gone from the node's folder, and it may not start again without them: "
                + "make a backup at another member now, then stop and repair one such member at a time. "
                + "If there is no other member and a backup fails, read out the data before you stop this one");
        }

        warnings.AddRange(MissingFiles().Select(file => $"{Path.GetFileName(file)} is gone from the node's folder: restart the node"));
        if (OpenFiles.Limit < OpenFiles.Enough)
        {
            warnings.Add($"the process may open only {OpenFiles.Limit} files, so it takes few connections: raise 'ulimit -n'");
        }

        if (time.NowMs < Volatile.Read(ref _refusalWarningUntil))
        {
            warnings.Add($"connections of clients were refused or closed, as only {OpenFiles.Limit} files may be open: raise 'ulimit -n'");
        }

        Heap?.Check();
        if (Heap?.Problem is { } full)
        {
            warnings.Add(full);
        }

        warnings.AddRange(OtherWarnings());
        var disk = measureDisk();
        var free = disk?.FreeBytes;
        if (free < LowDiskMiB << 20)
        {
            warnings.Add($"less than {LowDiskMiB} MiB are free on the disk of the data directory");
        }

        if (disk is { } space && FillLevel.IsHigh(space.UsedBytes, space.UsedBytes + space.FreeBytes) && !IsAmple(space.FreeBytes))
        {
            warnings.Add(FullDisk);
        }

        string[] putAside = [.. PutAsideData.Of(settings.DataDirectory).Select(PutAsideData.WarningOf)];
        return new([.. warnings, .. putAside], free, certificates) { PutAside = putAside, UsedBytes = disk?.UsedBytes };
    }

    /// <summary>Whether the node's files could double, as on a developer's machine. On a node's own full volume, they never can.</summary>
    private bool IsAmple(long freeBytes)
    {
        if (freeBytes < AmpleDiskMiB << 20)
        {
            return false;
        }

        try
        {
            var options = new EnumerationOptions { RecurseSubdirectories = true };
            return new FileSystemEnumerable<long>(settings.DataDirectory, (ref entry) => entry.Length, options).Sum() <= freeBytes;
        }
        catch (IOException cause)
        {
            // A missing folder has no files. Any other failure leaves the warning on.
            return cause is DirectoryNotFoundException;
        }
    }

    /// <summary>
    /// Returns the files that existed earlier and are now missing. Each file is created only when its feature is first used.
    /// </summary>
    private IEnumerable<string> MissingFiles()
    {
        _seenFiles.UnionWith(new[] { DataDirectory.SharedFile(settings), DataDirectory.ReadModelsFile(settings) }.Where(File.Exists));
        return _seenFiles.Where(file => !File.Exists(file));
    }

    private bool IsJournalGone() => settings.Journal.IsSegments
        ? HasLog() && !HasSegments()
        : settings.Journal.IsFile && !File.Exists(DataDirectory.JournalFile(settings.DataDirectory));

    private bool HasSegments()
    {
        try
        {
            return Directory.EnumerateFiles(DataDirectory.JournalFolder(settings.DataDirectory)).Any();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // Any other failure, such as a lack of file descriptors, says nothing about the files.
            return cause is not DirectoryNotFoundException;
        }
    }

    /// <summary>Whether there was a snapshot earlier, and none can be found now.</summary>
    private bool AreSnapshotsGone()
    {
        try
        {
            var hasOne = new SnapshotFiles(new DiskFolder(DataDirectory.SnapshotsFolder(settings))).List().Count > 0;
            _hasSeenSnapshot |= hasOne;
            return _hasSeenSnapshot && !hasOne;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return false; // The folder may be whole. If it stays unreadable, the next snapshot fails with a warning of its own.
        }
    }

    internal sealed record Findings(IReadOnlyList<string> Warnings, long? FreeBytes, IReadOnlyList<CertificateFindings> Certificates)
    {
        public long? UsedBytes { get; init; }

        /// <summary>The warnings that name folders with data that was put aside.</summary>
        public IReadOnlyList<string> PutAside { get; init; } = [];

        /// <summary>The warnings for callers without a login. They omit paths, and the names in certificates and of spaces.</summary>
        public IEnumerable<string> PublicWarnings => Certificates.Where(found => found.Warnings.Count > 0)
            .Select(found => $"tls.{found.Section}: a certificate expires soon or cannot be used; the node's log says more")
            .Concat(PutAside.Take(1).Select(_ => "data that may be the last copy of some writes was put aside; the node's log says where"))
            .Concat(Warnings.Except(Certificates.SelectMany(found => found.Warnings)).Except(PutAside));
    }
}
