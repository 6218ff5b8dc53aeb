using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Stores;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

public sealed class TableDonorTests
{
    [Fact]
    public void A_file_that_fails_its_integrity_check_is_not_handed_over()
    {
        using var bench = new ModelBench(null);
        using (var connection = SqliteDatabase.Connect(bench.File, SqliteOpenMode.ReadWriteCreate))
        {
            using var fill = new SqliteCommand("create table m (id text primary key); insert into m values ('order-1')", connection);
            fill.ExecuteNonQuery();
        }

        using var donor = new TableDonor(bench.File, TimeProvider.System);
        Assert.NotEmpty(donor.Read(new(1, Guid.NewGuid(), 0)));

        var bytes = LiveFile.ReadAllBytes(bench.File);
        bytes[bytes.AsSpan().IndexOf("order-1"u8)] ^= 1;
        LiveFile.WriteAllBytes(bench.File, bytes);

        Assert.Contains("damaged", Assert.Throws<IOException>(() => donor.Read(new(1, Guid.NewGuid(), 0))).Message);
    }
}
