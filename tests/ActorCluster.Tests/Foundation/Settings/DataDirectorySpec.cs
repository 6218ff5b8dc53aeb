using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using Akka.Configuration;
using Akka.Event;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.Settings;

public sealed class DataDirectorySpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Whichever journal plugin opens the file, and whatever that leaves as it is.</summary>
    [Fact]
    public void The_log_of_a_new_node_is_written_through_a_write_ahead_log()
    {
        var settings = Settings();
        using (DataDirectory.Claim(settings))
        {
            DataDirectory.MakeJournal(settings);
            Assert.Equal("wal", JournalMode(settings));
        }
    }

    [Fact]
    public void A_log_that_is_there_is_left_as_it_is()
    {
        var settings = Settings();
        using (DataDirectory.Claim(settings))
        {
            File.WriteAllText(DataDirectory.JournalFile(settings.DataDirectory), "not a database");
            DataDirectory.MakeJournal(settings);
            Assert.Equal("not a database", File.ReadAllText(DataDirectory.JournalFile(settings.DataDirectory)));
        }
    }

    [Fact]
    public void A_folder_in_which_no_database_can_be_made_is_named()
    {
        var settings = Settings();
        Directory.CreateDirectory(DataDirectory.JournalFile(settings.DataDirectory));
        Assert.Contains(settings.DataDirectory, Assert.Throws<SettingsException>(() => DataDirectory.MakeJournal(settings)).Message);
    }

    [Fact]
    public void A_refusal_holds_for_the_next_start_or_says_that_it_could_not_be_saved()
    {
        var settings = Settings();
        Assert.StartsWith("wrong data. Do not start it before", DataDirectory.Refuse(settings, "wrong data"));
        Assert.Null(DataDirectory.RefusalIn(settings));

        Directory.CreateDirectory(settings.DataDirectory);
        Assert.Equal("wrong data", DataDirectory.Refuse(settings, "wrong data"));
        Assert.StartsWith("wrong data. Then delete", DataDirectory.RefusalIn(settings));
    }

    [Theory]
    [InlineData(0.5, false)]
    [InlineData(100, true)]
    public void A_disk_with_less_room_than_the_limit_is_warned_of(double timesFree, bool isWarned)
    {
        var settings = Settings();
        Directory.CreateDirectory(settings.DataDirectory);
        var limitMiB = (long)(timesFree * (new DriveInfo(_folder).AvailableFreeSpace >> 20));
        var checkup = new NodeCheckup(settings, () => DiskSpace.Of(_folder), TimeProvider.System, NoLogger.Instance)
        {
            LowDiskMiB = limitMiB,
        };

        checkup.Run();

        Assert.Equal(isWarned, checkup.Last.Warnings.Contains($"less than {limitMiB} MiB are free on the disk of the data directory"));
    }

    [Theory]
    [InlineData(4, 1, 0, false)]
    [InlineData(5, 1, 0, true)]
    [InlineData(97, 3, 2, false)]
    [InlineData(97, 3, 4, true)]
    public void A_disk_is_warned_of_above_four_fifths_unless_it_has_ample_room(long usedMiB, long freeMiB, int ownMiB, bool isWarned)
    {
        var snapshots = Directory.CreateDirectory(DataDirectory.SnapshotsFolder(Settings()));
        File.WriteAllBytes(Path.Combine(snapshots.FullName, "own.events"), new byte[ownMiB << 20]);
        var disk = new DiskSpace(100L << 20, freeMiB << 20) { UsedBytes = usedMiB << 20 };
        var checkup = new NodeCheckup(Settings(), () => disk, TimeProvider.System, NoLogger.Instance) { AmpleDiskMiB = 2 };

        checkup.Run();

        Assert.Equal(isWarned, checkup.Last.Warnings.Any(warning => warning.Contains("more than 80 % full")));
    }

    [Theory]
    [InlineData("shared.db", "shared.db is gone")]
    [InlineData("snapshots/7-1.snapshot", "the snapshots are gone")]
    public async Task A_file_that_has_vanished_is_warned_of(string name, string warning)
    {
        var settings = Settings();
        Directory.CreateDirectory(DataDirectory.SnapshotsFolder(settings));
        var checkup = new NodeCheckup(settings, () => null, TimeProvider.System, NoLogger.Instance);
        var file = Path.Combine(settings.DataDirectory, name);
        await File.WriteAllTextAsync(file, "");
        checkup.Run();
        var before = checkup.Last.Warnings;
        File.Delete(file);
        checkup.Run();
        Assert.StartsWith(warning, Assert.Single(checkup.Last.Warnings.Except(before)));
    }

    private static string JournalMode(NodeSettings settings)
    {
        using var connection = new SqliteConnection($"{settings.Journal.ConnectionString};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA journal_mode";
        return (string)command.ExecuteScalar()!;
    }

    private NodeSettings Settings() => NodeSettings.Read(
        ConfigurationFactory.ParseString($$"""
            actorcluster {
              data-directory = {{HoconWriter.Quote(_folder)}}
              journal.database = sqlite
              members.n1 { client = "127.0.0.1:1", http = "127.0.0.1:2", remoting = "127.0.0.1:3" }
            }
            """),
        new NodeId("n1"));
}
