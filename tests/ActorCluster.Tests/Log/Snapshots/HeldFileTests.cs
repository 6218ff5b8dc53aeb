using ActorCluster.Snapshots;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

/// <summary>Windows refuses to replace a file that is open, and a reader can forbid its deletion too.</summary>
public sealed class HeldFileTests : IDisposable
{
    private readonly DiskFolder _folder = new(Directory.CreateTempSubdirectory("actorcluster-").FullName);

    public void Dispose() => Directory.Delete(_folder.Path, recursive: true);

    [Fact]
    public void A_repair_replaces_a_file_that_the_node_is_reading()
    {
        Publish("damaged"u8);
        using (var reader = new StreamReader(_folder.Open("a.events")))
        {
            Publish("correct"u8);
            Assert.Equal("damaged", reader.ReadToEnd());
        }

        Assert.Equal("correct", ReadOnlyFile());
    }

    [Fact]
    public void A_file_that_another_program_is_reading_can_be_written_again_with_the_same_content()
    {
        Publish("same"u8);
        using var reader = File.OpenRead(Path.Combine(_folder.Path, "a.events"));

        Publish("same"u8);

        Assert.Equal("same", ReadOnlyFile());
    }

    [Fact]
    public void A_file_that_cannot_be_deleted_keeps_no_other_file_on_the_disk()
    {
        var folder = new SeededFolder("n1") { Held = "a.events" };
        folder.Create("a.events");
        folder.Create("b.events");

        Assert.Throws<IOException>(() => new EventFiles(folder).Prune([]));

        Assert.Equal(["a.events"], folder.Names());
    }

    private string ReadOnlyFile() => File.ReadAllText(Assert.Single(Directory.GetFiles(_folder.Path)));

    private void Publish(ReadOnlySpan<byte> content)
    {
        using var part = new PartFile(_folder, "new.part");
        part.Write(content);
        part.Publish("a.events");
    }
}
