using Xunit;

namespace ActorCluster.Tests.IO;

public sealed class NativeLibrariesTests
{
    private const string Absent = "cannot open shared object file: No such file or directory";

    [Theory]
    [InlineData("/lib64/libc.so.6: version `GLIBC_2.34' not found (required by /app/librocksdb.so)")]
    [InlineData($"libgcc_s.so.1: {Absent}")]
    [InlineData("Error loading shared library libgcc_s.so.1: No such file or directory (needed by /app/librocksdb.so)")]
    [InlineData("/app/librocksdb.so: invalid ELF header")]
    public void The_loaders_reason_is_picked_from_among_the_paths_that_do_not_exist(string reason)
    {
        var failure = new DllNotFoundException($"Unable to load it:\n/app/rocksdb.so: {Absent}\n{reason}\n/app/rocksdb: {Absent}\n");

        Assert.StartsWith($"the native library rocksdb cannot be loaded ({reason})", NativeLibraries.Explain("rocksdb", failure));
    }
}
