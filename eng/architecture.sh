# shellcheck shell=bash disable=SC2034
# Sourced after install.sh and sources.sh: the architecture to build for, and the tools of a cross build.

# Sets arch, machine and rid to its names in Debian, the kernel and .NET; cross; and bin, the folder of its programs.
use_architecture() { # NAME
  case $1 in
    amd64 | x64 | x86_64) arch=amd64 machine=x86_64 rid=linux-x64 ;;
    arm64 | aarch64) arch=arm64 machine=aarch64 rid=linux-arm64 ;;
    *) echo "unsupported architecture '$1': use amd64 or arm64" >&2 && return 2 ;;
  esac
  cross=false bin=artifacts/bin
  [ "$machine" = "$(uname -m)" ] || cross=true bin=artifacts/bin-$arch
}

# Runs apt-get or apt-cache for that architecture, with package lists of its own: dpkg is not told of a foreign one.
foreign_apt() { # PROGRAM ARGUMENT...
  local state=${cache:?}/apt-$arch
  mkdir -p "$state/lists/partial" "$state/archives/partial"
  "$1" -o "Dir::State=$state" -o Dir::State::status=/dev/null -o "Dir::Cache=$state" -o "APT::Sandbox::User=$(id -un)" \
    -o "APT::Architecture=$arch" -o "APT::Architectures=$arch" "${@:2}"
}

# Installs the compiler and musl, and sets toolchain to the options that make `dotnet publish` use them.
need_toolchain() {
  toolchain=()
  $cross || { need gcc libc6-dev musl-tools; return; }
  need "gcc-${machine/_/-}-linux-gnu" "libc6-dev-$arch-cross"
  local musl=$cache/musl-$arch
  if [ ! -s "$musl/specs" ]; then
    rm -rf "$musl" && mkdir -p "$musl"
    foreign_apt apt-get update -qq
    (cd "$musl" && foreign_apt apt-get download -qq musl-dev && dpkg -x ./*.deb .)
    sed "s|/usr/|$musl/usr/|g" "$musl/usr/lib/$machine-linux-musl/musl-gcc.specs" >"$musl/specs"
  fi
  toolchain=("-p:CppCompilerAndLinker=$machine-linux-gnu-gcc" "-p:ObjCopyName=$machine-linux-gnu-objcopy" "-p:MuslSpecs=$musl/specs")
}
