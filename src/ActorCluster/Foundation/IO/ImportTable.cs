using System.Runtime.InteropServices;

namespace ActorCluster;

/// <summary>The table through which a loaded library on 64-bit Linux calls the functions of other libraries.</summary>
internal static unsafe class ImportTable
{
    private const int LinkMapRequest = 2;
    private const int ReadAndWrite = 3;
    private const int SymbolBytes = 24;

    // Tags of ELF's dynamic section.
    private const long ImportsSize = 2;
    private const long Names = 5;
    private const long Symbols = 6;
    private const long Imports = 23;

    /// <summary>The writable entry that has a function's address; null if there is none, or on another platform.</summary>
    public static nint* EntryOf(nint library, string function)
    {
        LinkMap* map;
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || Describe(library, LinkMapRequest, &map) != 0)
        {
            return null;
        }

        var imports = new ReadOnlySpan<Relocation>((void*)AddressOf(map, Imports), (int)ValueOf(map, ImportsSize) / sizeof(Relocation));
        foreach (var import in imports)
        {
            var nameOffset = *(uint*)(AddressOf(map, Symbols) + ((import.Info >> 32) * SymbolBytes));
            if (Marshal.PtrToStringUTF8((nint)(AddressOf(map, Names) + nameOffset)) == function)
            {
                var entry = map->Base + import.Offset;
                var page = entry - (entry % (ulong)Environment.SystemPageSize);
                return Protect(page, (nuint)Environment.SystemPageSize, ReadAndWrite) == 0 ? (nint*)entry : null;
            }
        }

        return null;
    }

    /// <summary>glibc has added the library's base to these addresses, and musl has not.</summary>
    private static ulong AddressOf(LinkMap* map, long tag)
    {
        var value = ValueOf(map, tag);
        return value < map->Base ? map->Base + value : value;
    }

    private static ulong ValueOf(LinkMap* map, long tag)
    {
        var entry = (DynamicEntry*)map->DynamicSection;
        while (entry->Tag != 0 && entry->Tag != tag)
        {
            entry++;
        }

        return entry->Tag == tag ? entry->Value : 0;
    }

    [DllImport("libc", EntryPoint = "dlinfo")]
    private static extern int Describe(nint library, int request, LinkMap** map);

    [DllImport("libc", EntryPoint = "mprotect")]
    private static extern int Protect(ulong page, nuint length, int access);

    private readonly record struct LinkMap(ulong Base, nint Name, nint DynamicSection);

    private readonly record struct DynamicEntry(long Tag, ulong Value);

    private readonly record struct Relocation(ulong Offset, ulong Info, long Addend);
}
