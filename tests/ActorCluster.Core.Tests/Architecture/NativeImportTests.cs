using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>BannedSymbols.txt cannot name native functions.</summary>
public sealed class NativeImportTests
{
    [Fact]
    public void No_source_imports_a_function_that_patches_a_loaded_library() => Assert.DoesNotContain(
        Repository.SourcesOf("src"),
        file => Regex.IsMatch(File.ReadAllText(file), @"\b(mprotect|dlinfo|dl_iterate_phdr|VirtualProtect|WriteProcessMemory)\b"));
}
