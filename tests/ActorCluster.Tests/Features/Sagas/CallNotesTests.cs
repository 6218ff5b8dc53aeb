using ActorCluster.Sagas.Calls;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>Each <see cref="CallNotes"/> stands for a process.</summary>
public sealed class CallNotesTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly SetClock _time = new();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void Ended_calls_share_a_slot_and_leave_the_notes_of_earlier_processes()
    {
        Open().Add(1);
        Open().Add(1);
        var notes = Open();
        for (var call = 2UL; call < 100; call++)
        {
            notes.Remove(notes.Add(call));
        }

        Assert.Equal((1, 2U, 32), (Open().Inherited, Open().EndsDuring(1), new FileInfo(_file).Length));
    }

    [Fact]
    public void A_call_that_ends_after_the_stop_removes_its_note_and_leaves_the_file_closed()
    {
        var notes = Open();
        var slot = notes.Add(1);
        notes.Close();

        notes.Remove(slot);

        using var exclusive = File.Open(_file, FileMode.Open, FileAccess.Read, FileShare.None);
        Assert.Equal(0, exclusive.ReadByte());
    }

    [Fact]
    public void A_note_expires_after_a_day()
    {
        var slot = Open().Add(1);
        _time.Now += TimeSpan.FromHours(25);
        Assert.Equal((0U, slot), (Open().EndsDuring(1), Open().Add(2)));
    }

    [Fact]
    public void A_damaged_end_costs_no_other_note()
    {
        var first = Open();
        first.Add(1);
        first.Close();
        File.AppendAllText(_file, new string('~', 21));
        Open().Add(2);
        Assert.Equal((2, 1U, 1U), (Open().Inherited, Open().EndsDuring(1), Open().EndsDuring(2)));
    }

    [Fact]
    public void A_file_that_cannot_be_written_is_reported_and_stops_no_call()
    {
        List<Exception> failures = [];
        new CallNotes(At(Path.Combine(_file, "below")), _time, failures.Add).Add(1);
        Assert.Contains(failures, failure => failure is IOException);
    }

    internal static Func<Stream> At(string file) => () => new LocalDisk().OpenNote(file);

    internal static CallNotes Open(string file, TimeProvider time) => new(At(file), time, cause => Assert.Fail(cause.Message));

    private CallNotes Open() => Open(_file, _time);
}
